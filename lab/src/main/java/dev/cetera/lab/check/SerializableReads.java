package dev.cetera.lab.check;

import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.model.State;
import dev.cetera.mvcc.Outcome.Success;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Checks responses served from a member's local, possibly stale state: serializable reads and HashKV. They are not
/// linearized, but each must match the state at one revision. Immutable after construction.
final class SerializableReads {
    private final Map<Long, List<Operation>> byRevision = new HashMap<>();

    SerializableReads(History history) {
        for (var operation : history.operations()) {
            if (operation.outcome() instanceof Outcome.Succeeded(var response)) {
                if (operation.request() instanceof HashKVRequest hash && hash.getRevision() > 0) {
                    add(hash.getRevision(), operation);
                } else if (operation.request() instanceof HashKVRequest
                        || Requests.isSerializable(operation.request())) {
                    add(Requests.header(response).getRevision(), operation);
                }
            }
        }
    }

    private void add(long revision, Operation operation) {
        byRevision.computeIfAbsent(revision, _ -> new ArrayList<>()).add(operation);
    }

    /// Describes the first response that contradicts the state's current revision, or returns null if all match.
    @Nullable
    String findMismatch(State state) {
        for (var operation : byRevision.getOrDefault(state.revision(), List.of())) {
            var mismatch = findMismatch(state, operation);
            if (mismatch != null) {
                return Transcript.formatOperation(operation) + ": expected at that revision: " + mismatch;
            }
        }
        return null;
    }

    private static @Nullable String findMismatch(State state, Operation operation) {
        if (!(operation.outcome() instanceof Outcome.Succeeded(var response))) {
            return null;
        }
        if (response instanceof HashKVResponse hash) {
            var expected = state.hash(state.revision(), hash.getCompactRevision());
            return expected == null || expected == hash.getHash() ? null : Integer.toUnsignedString(expected);
        }
        // Ignore compactions: the read succeeded, so the member had not yet compacted that revision.
        var step = state.asOf(state.revision()).apply(operation.request());
        return step.outcome() instanceof Success(var expected)
                        && expected.equals(Requests.withRevisionOnlyHeader(response))
                ? null
                : Transcript.formatOutcome(step.outcome());
    }
}
