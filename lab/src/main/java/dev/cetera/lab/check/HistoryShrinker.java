package dev.cetera.lab.check;

import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Searches for a smaller history that violates the same guarantee. It finds the shortest failing prefix, then tries to
/// remove watches and operations that change nothing, and to mark the outcomes of writes as unknown. Confined to one
/// thread.
///
/// The work is bounded: each attempt costs one step per operation and response in the history.
final class HistoryShrinker {
    private static final long BUDGET = 400_000;
    private static final int MAX_TRIES = 300;

    /// The step limit of one search. A candidate that takes longer to check is discarded.
    private static final int MAX_STEPS = 20_000;

    private final TimeTolerance timeTolerance;
    private Violation best;
    private long budget = BUDGET;
    private int tries = MAX_TRIES;

    private HistoryShrinker(Violation violation, TimeTolerance timeTolerance) {
        this.best = violation;
        this.timeTolerance = timeTolerance;
    }

    static Violation shrink(Violation violation, TimeTolerance timeTolerance) {
        var historyShrinker = new HistoryShrinker(violation, timeTolerance);
        historyShrinker.truncateOperations();
        historyShrinker.dropWatches();
        historyShrinker.dropOperations(HistoryShrinker::removedIfSafe);
        historyShrinker.dropOperations(HistoryShrinker::withUnknownOutcome);
        historyShrinker.dropOperations(HistoryShrinker::removedIfSafe);
        return historyShrinker.best;
    }

    /// Returns whether the candidate violates the same guarantee, and if so keeps it as the best so far.
    private boolean keepIfFailing(History candidate) {
        long cost = candidate.operations().size() + 10L;
        for (var watch : candidate.watches()) {
            cost += watch.streams().stream()
                    .mapToInt(watchStream -> watchStream.responses().size())
                    .sum();
        }
        budget -= cost;
        tries--;
        if (budget < 0 || tries < 0) {
            return false;
        }
        try {
            Checks.checkOnce(candidate, timeTolerance, MAX_STEPS);
            return false;
        } catch (Violation violation) {
            if (!violation.guarantee().equals(best.guarantee())) {
                return false;
            }
            best = violation;
            return true;
        }
    }

    // Shortest failing prefix

    private void truncateOperations() {
        var history = best.history();
        int failing = history.operations().size();
        int passing = 0;
        while (failing - passing > 1) {
            int middle = (failing + passing) / 2;
            if (keepIfFailing(
                    prefix(history, history.operations().get(middle - 1).startNanos()))) {
                failing = middle;
            } else {
                passing = middle;
            }
        }
        var timeNanos = history.operations().isEmpty()
                ? 0
                : history.operations().get(Math.max(0, failing - 1)).startNanos();
        truncateWatches(timeNanos);
    }

    /// Shortens the prefix further by bisecting on the arrival times of watch responses.
    private void truncateWatches(long fromNanos) {
        var history = best.history();
        var times = history.watches().stream()
                .flatMap(watch -> watch.streams().stream())
                .flatMap(watchStream -> watchStream.responses().stream())
                .map(Watch.TimedResponse::receivedNanos)
                .filter(timeNanos -> timeNanos >= fromNanos)
                .sorted()
                .toList();
        int failing = times.size();
        int passing = 0;
        while (failing - passing > 1) {
            int middle = (failing + passing) / 2;
            if (keepIfFailing(prefix(history, times.get(middle - 1)))) {
                failing = middle;
            } else {
                passing = middle;
            }
        }
    }

    private static History prefix(History history, long untilNanos) {
        var operations = history.operations().stream()
                .filter(operation -> operation.startNanos() <= untilNanos)
                .map(operation -> operation.endNanos() <= untilNanos ? operation : discardOutcome(operation))
                .toList();
        var watches = new ArrayList<Watch>();
        for (var watch : history.watches()) {
            var streams = new ArrayList<Watch.WatchStream>();
            for (var watchStream : watch.streams()) {
                if (watchStream.sentNanos() <= untilNanos) {
                    streams.add(prefix(watchStream, untilNanos));
                }
            }
            if (!streams.isEmpty()) {
                watches.add(new Watch(watch.number(), streams));
            }
        }
        return new History(operations, watches, false, history.maxMembers());
    }

    private static Watch.WatchStream prefix(Watch.WatchStream watchStream, long untilNanos) {
        var responses = watchStream.responses().stream()
                .filter(response -> response.receivedNanos() <= untilNanos)
                .toList();
        return new Watch.WatchStream(
                watchStream.member(),
                watchStream.request(),
                watchStream.sentNanos(),
                responses,
                responses.size() == watchStream.responses().size() ? watchStream.end() : Watch.End.STILL_OPEN);
    }

    private static Operation discardOutcome(Operation operation) {
        return operation.withOutcome(Operation.NEVER, new Outcome.Unknown("forgotten"));
    }

    // Removing watches and operations

    private void dropWatches() {
        for (int size = best.history().watches().size(); size >= 1; size /= 2) {
            for (int from = 0; from < best.history().watches().size(); ) {
                var history = best.history();
                var watches = new ArrayList<>(history.watches());
                watches.subList(from, Math.min(from + size, watches.size())).clear();
                if (!keepIfFailing(
                        new History(history.operations(), watches, history.isSettled(), history.maxMembers()))) {
                    from += size;
                }
            }
        }
    }

    /// Applies `transform` to ever smaller chunks of operations, keeping each result that still fails.
    private void dropOperations(UnaryOperator<@Nullable Operation> transform) {
        for (int size = best.history().operations().size(); size >= 1; size /= 2) {
            for (int from = 0; from < best.history().operations().size() && tries > 0 && budget > 0; ) {
                var history = best.history();
                var changed = transformRange(history.operations(), from, from + size, transform);
                boolean isSmaller = !changed.equals(history.operations());
                if (isSmaller
                        && keepIfFailing(
                                new History(changed, history.watches(), history.isSettled(), history.maxMembers()))) {
                    from += size - (history.operations().size() - changed.size());
                } else {
                    from += size;
                }
            }
        }
    }

    private static List<Operation> transformRange(
            List<Operation> operations, int from, int until, UnaryOperator<@Nullable Operation> transform) {
        var changed = new ArrayList<Operation>();
        for (int i = 0; i < operations.size(); i++) {
            var operation = operations.get(i);
            var replacement = from <= i && i < until ? transform.apply(operation) : operation;
            if (replacement != null) {
                changed.add(replacement);
            }
        }
        return changed;
    }

    /// Returns null if the operation can be removed. An operation that may have created a revision is kept, because
    /// that revision would otherwise be a new violation.
    private static @Nullable Operation removedIfSafe(@Nullable Operation operation) {
        if (operation == null || operation.outcome() instanceof Outcome.Rejected) {
            return null;
        }
        if (Requests.isAuthRequest(operation.request())) {
            return operation; // removing it would make permitted requests look unauthorized
        }
        return switch (operation.request()) {
            case PutRequest _, DeleteRangeRequest _, LeaseGrantRequest _, LeaseRevokeRequest _, CompactionRequest _ ->
                operation;
            case TxnRequest txn -> Requests.isReadOnly(txn) ? null : operation;
            default -> null;
        };
    }

    /// Marks the outcome as unknown, except for a grant with a server-assigned lease ID, which other operations may
    /// use.
    private static @Nullable Operation withUnknownOutcome(@Nullable Operation operation) {
        if (operation == null || operation.outcome() instanceof Outcome.Unknown) {
            return operation;
        }
        boolean keepsOutcome = operation.request() instanceof LeaseGrantRequest grant && grant.getID() == 0;
        return keepsOutcome ? operation : discardOutcome(operation);
    }
}
