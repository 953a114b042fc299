package dev.cetera.lab.check;

import dev.cetera.api.etcdserverpb.WatchResponse;

/// Bookmarkable: everything up to the revision in a response's header has come with it, be it events or a note of
/// progress, so that a client may go on from there. Only fragments that others follow promise nothing, nor does a
/// response with as many revisions as etcd puts into one: more of the past may come under the same revision. And no
/// note of progress sends a client back to before where the watch begins.
final class WatchBookmarkable {
    private static final String NAME = "WatchBookmarkable";

    /// `watchBatchMaxRevs`.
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
