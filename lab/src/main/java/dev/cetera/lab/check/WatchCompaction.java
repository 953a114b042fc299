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
        var responses = expectedWatchStream.watchStream().told();
        if (responses.isEmpty()) {
            return;
        }
        var last = responses.getLast();
        long compacted = last.response().getCompactRevision();
        if (compacted != 0) {
            checkCancelled(expectedWatchStream, compacted, last.at());
        } else if (expectedWatchStream.isFinished()
                || !expectedWatchStream.arrivals().isEmpty()) {
            checkNotCompacted(expectedWatchStream);
        }
    }

    private static void checkCancelled(ExpectedWatchStream expectedWatchStream, long compacted, long at) {
        if (!expectedWatchStream.watchStream().told().getLast().response().getCanceled()) {
            throw expectedWatchStream.violation(NAME, "it got a compact revision, but was not canceled");
        }
        if (expectedWatchStream.compactionsBy(at).noneMatch(compaction -> compaction.getRevision() == compacted)) {
            throw expectedWatchStream.violation(NAME, "revision " + compacted + " was never compacted");
        }
        long requested = expectedWatchStream.watchStream().request().getStartRevision();
        long next = requested != 0 ? requested : expectedWatchStream.first();
        for (var timedResponse : expectedWatchStream.watchStream().told()) {
            for (var event : timedResponse.response().getEventsList()) {
                next = Math.max(next, event.getKv().getModRevision() + 1);
            }
            if (ExpectedWatchStream.isBookmark(timedResponse.response())) {
                next = Math.max(next, timedResponse.response().getHeader().getRevision() + 1);
            }
        }
        if (next >= compacted) {
            throw expectedWatchStream.violation(
                    NAME, "canceled for compact revision " + compacted + ", but needed only " + next + " and later");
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
            boolean compacts = operation.outcome() instanceof Outcome.Answered
                    && operation.request() instanceof CompactionRequest compaction
                    && compaction.getRevision() > start
                    && isBefore(operation, expectedWatchStream);
            if (compacts
                    && uptimes.stream()
                            .anyMatch(interval ->
                                    interval.from() <= operation.called() && watchStream.asked() <= interval.until())) {
                throw expectedWatchStream.violation(
                        NAME, "not canceled, though its start was compacted: " + Transcript.line(operation));
            }
        }
    }

    private static boolean isBefore(Operation operation, ExpectedWatchStream expectedWatchStream) {
        return operation.member().equals(expectedWatchStream.watchStream().member())
                && operation.ended() < expectedWatchStream.watchStream().asked();
    }
}
