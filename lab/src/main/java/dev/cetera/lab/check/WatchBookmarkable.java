package dev.cetera.lab.check;

import dev.cetera.api.etcdserverpb.WatchResponse;

/// Checks that a client can resume from the header revision of an event response or progress notification: all events
/// up to that revision have been delivered. The exceptions are non-final fragments and responses that reach etcd's
/// batch limit, after which more events may arrive under the same header revision. A progress notification also never
/// points before the start of the watch.
final class WatchBookmarkable {
    private static final String NAME = "WatchBookmarkable";

    /// The maximum number of revisions in one response (etcd's `watchBatchMaxRevs`).
    private static final int MOST_REVISIONS = 1000;

    private WatchBookmarkable() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        if (expectedWatchStream.first() == ExpectedWatchStream.NOWHERE) {
            return;
        }
        long next = expectedWatchStream.first();
        long marked = 0;
        int revisions = 0;
        for (var timedResponse : expectedWatchStream.leg().told()) {
            var response = timedResponse.response();
            long shown = response.getHeader().getRevision();
            for (var event : response.getEventsList()) {
                long revision = event.getKv().getModRevision();
                if (revision <= marked) {
                    throw expectedWatchStream.violation(
                            NAME, Transcript.event(event) + " came after a response of revision " + marked);
                }
                if (revision > shown) {
                    throw expectedWatchStream.violation(
                            NAME, Transcript.event(event) + " came under the revision " + shown);
                }
                revisions += revision >= next ? 1 : 0;
                next = Math.max(next, revision + 1);
            }
            if (ExpectedWatchStream.isBookmark(response) && shown < expectedWatchStream.first() - 1) {
                throw expectedWatchStream.violation(
                        NAME, "it came to revision " + shown + ", and begins with " + expectedWatchStream.first());
            }
            if (ExpectedWatchStream.isBookmark(response) || (isLastOfEvents(response) && revisions < MOST_REVISIONS)) {
                checkNothingIsLeft(expectedWatchStream, next, shown);
                marked = Math.max(marked, shown);
                next = Math.max(next, shown + 1);
            }
            revisions = response.getFragment() ? revisions : 0;
        }
    }

    private static boolean isLastOfEvents(WatchResponse response) {
        return response.getEventsCount() > 0 && !response.getFragment();
    }

    private static void checkNothingIsLeft(ExpectedWatchStream expectedWatchStream, long from, long marked) {
        if (marked > expectedWatchStream.story().revision()) {
            throw expectedWatchStream.violation(NAME, "it came to revision " + marked + ", which nobody else knows");
        }
        for (long revision = from; revision <= marked; revision++) {
            var wanted = expectedWatchStream.wanted(revision);
            if (!wanted.isEmpty()) {
                throw expectedWatchStream.violation(
                        NAME,
                        "it came to revision " + marked + ", and " + Transcript.event(wanted.getFirst())
                                + " had not come");
            }
        }
    }
}
