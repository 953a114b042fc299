package dev.cetera.lab.check;

/// Checks that a stream skips no event and has received all of them by the end of the history. For events that precede
/// the stream's creation, etcd calls this guarantee "resumable".
final class WatchReliable {
    private static final String NAME = "WatchReliable";

    /// The guarantee reported for a missing event that precedes the stream's creation.
    private static final String RESUMABLE = "WatchResumable";

    private WatchReliable() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        if (expectedWatchStream.startRevision() == ExpectedWatchStream.UNKNOWN_START) {
            return;
        }
        var events = expectedWatchStream.receivedEvents();
        long nextRevision = expectedWatchStream.startRevision();
        for (var received : events) {
            checkNothingBetween(expectedWatchStream, nextRevision, received.revision() - 1);
            nextRevision = Math.max(nextRevision, received.revision() + 1);
        }
        if (expectedWatchStream.mustBeComplete()) {
            checkNothingBetween(
                    expectedWatchStream,
                    nextRevision,
                    expectedWatchStream.linearization().revision());
        }
    }

    private static void checkNothingBetween(ExpectedWatchStream expectedWatchStream, long from, long until) {
        for (long revision = from;
                revision <= Math.min(until, expectedWatchStream.linearization().revision());
                revision++) {
            var expected = expectedWatchStream.expectedEvents(revision);
            if (!expected.isEmpty()) {
                var createHeader = expectedWatchStream
                        .watchStream()
                        .responses()
                        .getFirst()
                        .response()
                        .getHeader();
                boolean precedesCreation =
                        expectedWatchStream.watchStream().request().getStartRevision() != 0
                                && revision <= createHeader.getRevision();
                throw expectedWatchStream.violation(
                        precedesCreation ? RESUMABLE : NAME,
                        Transcript.formatEvent(expected.getFirst()) + " was not delivered");
            }
        }
    }
}
