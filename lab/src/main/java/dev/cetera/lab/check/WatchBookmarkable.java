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
        if (expectedWatchStream.startRevision() == ExpectedWatchStream.UNKNOWN_START) {
            return;
        }
        long nextRevision = expectedWatchStream.startRevision();
        long bookmark = 0;
        int revisions = 0;
        for (var timedResponse : expectedWatchStream.watchStream().responses()) {
            var response = timedResponse.response();
            long headerRevision = response.getHeader().getRevision();
            for (var event : response.getEventsList()) {
                long revision = event.getKv().getModRevision();
                if (revision <= bookmark) {
                    throw expectedWatchStream.violation(
                            NAME, Transcript.formatEvent(event) + " arrived after a response at revision " + bookmark);
                }
                if (revision > headerRevision) {
                    throw expectedWatchStream.violation(
                            NAME, Transcript.formatEvent(event) + " is newer than header revision " + headerRevision);
                }
                revisions += revision >= nextRevision ? 1 : 0;
                nextRevision = Math.max(nextRevision, revision + 1);
            }
            if (ExpectedWatchStream.isBookmark(response) && headerRevision < expectedWatchStream.startRevision() - 1) {
                throw expectedWatchStream.violation(
                        NAME,
                        "it reported revision " + headerRevision + ", but starts at "
                                + expectedWatchStream.startRevision());
            }
            if (ExpectedWatchStream.isBookmark(response)
                    || (isFinalEventResponse(response) && revisions < MAX_BATCH_REVISIONS)) {
                checkNoneMissing(expectedWatchStream, nextRevision, headerRevision);
                bookmark = Math.max(bookmark, headerRevision);
                nextRevision = Math.max(nextRevision, headerRevision + 1);
            }
            revisions = response.getFragment() ? revisions : 0;
        }
    }

    private static boolean isFinalEventResponse(WatchResponse response) {
        return response.getEventsCount() > 0 && !response.getFragment();
    }

    private static void checkNoneMissing(ExpectedWatchStream expectedWatchStream, long from, long bookmark) {
        if (bookmark > expectedWatchStream.linearization().revision()) {
            throw expectedWatchStream.violation(NAME, "it reported revision " + bookmark + ", which does not exist");
        }
        for (long revision = from; revision <= bookmark; revision++) {
            var expected = expectedWatchStream.expectedEvents(revision);
            if (!expected.isEmpty()) {
                throw expectedWatchStream.violation(
                        NAME,
                        "it reported revision " + bookmark + ", and " + Transcript.formatEvent(expected.getFirst())
                                + " had not arrived");
            }
        }
    }
}
