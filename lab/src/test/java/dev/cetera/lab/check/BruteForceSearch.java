package dev.cetera.lab.check;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.model.State;
import dev.cetera.mvcc.Outcome.Refused;
import dev.cetera.mvcc.Outcome.Success;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// A brute-force reference for [LinearizabilitySearch]. It tries every order of a few operations, omitting any with
/// unknown outcome and placing a lease expiry at any position. It uses headers only to check that responses are
/// correct.
final class BruteForceSearch {
    private record SearchState(long state, int placedMask) {}

    private final List<Operation> operations;
    private final long maxRevision;
    private final Set<SearchState> visited = new HashSet<>();

    private BruteForceSearch(History history) {
        operations = history.operations();
        maxRevision = operations.stream()
                .mapToLong(BruteForceSearch::headerRevision)
                .max()
                .orElse(1);
    }

    static boolean hasOrder(History history) {
        return new BruteForceSearch(history).search(State.EMPTY, 0);
    }

    private static long headerRevision(Operation operation) {
        return operation.outcome() instanceof Outcome.Succeeded(var response)
                ? Requests.header(response).getRevision()
                : 1;
    }

    private boolean search(State state, int placedMask) {
        if (isComplete(placedMask) && state.revision() >= maxRevision) {
            return true;
        }
        if (!visited.add(new SearchState(state.fingerprint(), placedMask))) {
            return false;
        }
        for (int i = 0; i < operations.size(); i++) {
            if (!isPlaced(placedMask, i) && mayBeNext(i, state, placedMask)) {
                var step = state.apply(operations.get(i).request());
                if (matchesOutcome(operations.get(i), step) && search(step.after(), placedMask | (1 << i))) {
                    return true;
                }
            }
        }
        for (long lease : state.leases().keySet()) {
            if (search(state.endLease(lease), placedMask)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isPlaced(int placedMask, int index) {
        return (placedMask & (1 << index)) != 0;
    }

    private boolean isComplete(int placedMask) {
        for (int i = 0; i < operations.size(); i++) {
            if (!isPlaced(placedMask, i) && !(operations.get(i).outcome() instanceof Outcome.Unknown)) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether all operations that ended before this call are placed, and their revisions are reached.
    private boolean mayBeNext(int next, State state, int placedMask) {
        for (int i = 0; i < operations.size(); i++) {
            var other = operations.get(i);
            if (other.endNanos() < operations.get(next).startNanos()
                    && (!isPlaced(placedMask, i) || headerRevision(other) > state.revision())) {
                return false;
            }
        }
        return true;
    }

    private static boolean matchesOutcome(Operation operation, State.Step step) {
        return switch (operation.outcome()) {
            case Outcome.Unknown _ -> step.outcome() instanceof Success;
            case Outcome.Rejected refused ->
                step.outcome() instanceof Refused(var error) && error.text().equals(refused.text());
            case Outcome.Succeeded(var response) -> {
                boolean isLeaseRequest = operation.request() instanceof LeaseGrantRequest
                        || operation.request() instanceof LeaseRevokeRequest;
                yield step.outcome() instanceof Success(var expected)
                        && (isLeaseRequest
                                ? step.after().revision() <= headerRevision(operation)
                                : expected.equals(Requests.withRevisionOnlyHeader(response)));
            }
        };
    }
}
