package dev.cetera.lab.check;

import dev.cetera.api.etcdserverpb.WatchResponse;

/// Checks that a client can resume from the header revision of an event response or progress notification: all events
/// up to that revision have been delivered. The exceptions are non-final fragments and responses that reach etcd's
/// batch limit, after which more events may arrive under the same header revision. A progress notification also never
/// points before the start of the watch.
final class WatchBookmarkable {
    private static final String NAME = "WatchBookmarkable";

    /// The maximum number of revisions in one response (etcd's `watchBatchMaxRevs`).
    private static final int MAX_BATCH_REVISIONS = 1000;

    private WatchBookmarkable() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        if (expectedWatchStream.first() == ExpectedWatchStream.UNKNOWN_START) {
            return;
        }
        long next = expectedWatchStream.first();
        long bookmark = 0;
        int revisions = 0;
        for (var timedResponse : expectedWatchStream.watchStream().told()) {
            var response = timedResponse.response();
            long headerRevision = response.getHeader().getRevision();
            for (var event : response.getEventsList()) {
                long revision = event.getKv().getModRevision();
                if (revision <= bookmark) {
                    throw expectedWatchStream.violation(
                            NAME, Transcript.event(event) + " arrived after a response at revision " + bookmark);
                }
                if (revision > headerRevision) {
                    throw expectedWatchStream.violation(
                            NAME, Transcript.event(event) + " is newer than header revision " + headerRevision);
                }
                revisions += revision >= next ? 1 : 0;
                next = Math.max(next, revision + 1);
            }
            if (ExpectedWatchStream.isBookmark(response) && headerRevision < expectedWatchStream.first() - 1) {
                throw expectedWatchStream.violation(
                        NAME,
                        "it reported revision " + headerRevision + ", but starts at " + expectedWatchStream.first());
            }
            if (ExpectedWatchStream.isBookmark(response)
                    || (isLastOfEvents(response) && revisions < MAX_BATCH_REVISIONS)) {
                checkNoneMissing(expectedWatchStream, next, headerRevision);
                bookmark = Math.max(bookmark, headerRevision);
                next = Math.max(next, headerRevision + 1);
            }
            revisions = response.getFragment() ? revisions : 0;
        }
    }

    private static boolean isLastOfEvents(WatchResponse response) {
        return response.getEventsCount() > 0 && !response.getFragment();
    }

    private static void checkNoneMissing(ExpectedWatchStream expectedWatchStream, long from, long bookmark) {
        if (bookmark > expectedWatchStream.linearization().revision()) {
            throw expectedWatchStream.violation(NAME, "it reported revision " + bookmark + ", which does not exist");
        }
        for (long revision = from; revision <= bookmark; revision++) {
            var wanted = expectedWatchStream.wanted(revision);
            if (!wanted.isEmpty()) {
                throw expectedWatchStream.violation(
                        NAME,
                        "it reported revision " + bookmark + ", and " + Transcript.event(wanted.getFirst())
                                + " had not arrived");
            }
        }
    }
}
