package dev.cetera.lab.check;

/// Checks that a stream skips no event and has received all of them by the end of the history. For events that precede
/// the stream's creation, etcd calls this guarantee "resumable".
final class WatchReliable {
    private static final String NAME = "WatchReliable";

    /// The guarantee reported for a missing event that precedes the stream's creation.
    private static final String RESUMABLE = "WatchResumable";

    private WatchReliable() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        if (expectedWatchStream.first() == ExpectedWatchStream.UNKNOWN_START) {
            return;
        }
        var arrivals = expectedWatchStream.arrivals();
        long next = expectedWatchStream.first();
        for (var arrival : arrivals) {
            checkNothingBetween(expectedWatchStream, next, arrival.revision() - 1);
            next = Math.max(next, arrival.revision() + 1);
        }
        if (expectedWatchStream.isFinished()) {
            checkNothingBetween(
                    expectedWatchStream,
                    next,
                    expectedWatchStream.linearization().revision());
        }
    }

    private static void checkNothingBetween(ExpectedWatchStream expectedWatchStream, long from, long until) {
        for (long revision = from;
                revision <= Math.min(until, expectedWatchStream.linearization().revision());
                revision++) {
            var wanted = expectedWatchStream.wanted(revision);
            if (!wanted.isEmpty()) {
                var created = expectedWatchStream
                        .watchStream()
                        .told()
                        .getFirst()
                        .response()
                        .getHeader();
                boolean inThePast = expectedWatchStream.watchStream().request().getStartRevision() != 0
                        && revision <= created.getRevision();
                throw expectedWatchStream.violation(
                        inThePast ? RESUMABLE : NAME, Transcript.event(wanted.getFirst()) + " was not delivered");
            }
        }
    }
}
