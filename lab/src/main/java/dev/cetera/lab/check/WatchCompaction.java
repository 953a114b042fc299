package dev.cetera.lab.check;

import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;

/// Checks that a watch is canceled with the compact revision if and only if it starts below that revision or has fallen
/// behind it.
final class WatchCompaction {
    private static final String NAME = "WatchCompaction";

    private WatchCompaction() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        var responses = expectedWatchStream.watchStream().responses();
        if (responses.isEmpty()) {
            return;
        }
        var last = responses.getLast();
        long compactRevision = last.response().getCompactRevision();
        if (compactRevision != 0) {
            checkCanceled(expectedWatchStream, compactRevision, last.receivedNanos());
        } else if (expectedWatchStream.mustBeComplete()
                || !expectedWatchStream.receivedEvents().isEmpty()) {
            checkNotCompacted(expectedWatchStream);
        }
    }

    private static void checkCanceled(ExpectedWatchStream expectedWatchStream, long compactRevision, long timeNanos) {
        if (!expectedWatchStream.watchStream().responses().getLast().response().getCanceled()) {
            throw expectedWatchStream.violation(NAME, "it got a compact revision, but was not canceled");
        }
        if (expectedWatchStream
                .compactionsBy(timeNanos)
                .noneMatch(compaction -> compaction.getRevision() == compactRevision)) {
            throw expectedWatchStream.violation(NAME, "revision " + compactRevision + " was never compacted");
        }
        long requested = expectedWatchStream.watchStream().request().getStartRevision();
        long nextRevision = requested != 0 ? requested : expectedWatchStream.startRevision();
        for (var timedResponse : expectedWatchStream.watchStream().responses()) {
            for (var event : timedResponse.response().getEventsList()) {
                nextRevision = Math.max(nextRevision, event.getKv().getModRevision() + 1);
            }
            if (ExpectedWatchStream.isBookmark(timedResponse.response())) {
                nextRevision = Math.max(
                        nextRevision, timedResponse.response().getHeader().getRevision() + 1);
            }
        }
        if (nextRevision >= compactRevision) {
            throw expectedWatchStream.violation(
                    NAME,
                    "canceled for compact revision " + compactRevision + ", but needed only " + nextRevision
                            + " and later");
        }
    }

    /// Checks that a member that acknowledged a compaction accepts no watch below it, unless it may have restarted
    /// since.
    private static void checkNotCompacted(ExpectedWatchStream expectedWatchStream) {
        var watchStream = expectedWatchStream.watchStream();
        long start = watchStream.request().getStartRevision();
        if (start == 0) {
            return;
        }
        var uptimes = new UptimeIntervals(expectedWatchStream.history()).of(watchStream.member());
        for (var operation : expectedWatchStream.history().operations()) {
            boolean compactsStart = operation.outcome() instanceof Outcome.Succeeded
                    && operation.request() instanceof CompactionRequest compaction
                    && compaction.getRevision() > start
                    && isBefore(operation, expectedWatchStream);
            if (compactsStart
                    && uptimes.stream()
                            .anyMatch(interval -> interval.from() <= operation.startNanos()
                                    && watchStream.sentNanos() <= interval.until())) {
                throw expectedWatchStream.violation(
                        NAME, "not canceled, though its start was compacted: " + Transcript.formatOperation(operation));
            }
        }
    }

    private static boolean isBefore(Operation operation, ExpectedWatchStream expectedWatchStream) {
        return operation.member().equals(expectedWatchStream.watchStream().member())
                && operation.endNanos() < expectedWatchStream.watchStream().sentNanos();
    }
}
