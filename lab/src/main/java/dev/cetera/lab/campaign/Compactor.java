package dev.cetera.lab.campaign;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;

/// An extra client that sends compactions on behalf of faults. Its calls must be merged into the workload's history.
///
/// Guarded by its own monitor.
final class Compactor {
    /// The first client ID used here. The workload's client IDs start at 0.
    private static final int FIRST_CLIENT_ID = 1_000_000;

    private final LongSupplier newestRevision;
    private final Random random;
    private final List<Operation> recordedOperations = new ArrayList<>();
    private int calls;

    /// Creates a compactor. `newestRevision` supplies the latest known revision.
    Compactor(LongSupplier newestRevision, Random random) {
        this.newestRevision = newestRevision;
        this.random = random;
    }

    /// Sends `member` a compaction at a random recent revision, without waiting for the response.
    synchronized void compact(Channel member, String name) {
        long newest = newestRevision.getAsLong();
        if (newest < 2) {
            return;
        }
        var request = CompactionRequest.newBuilder()
                .setRevision(Math.max(1, newest - random.nextInt(50)))
                .build();
        int index = calls++;
        recordedOperations.add(new Operation(
                index,
                FIRST_CLIENT_ID + index,
                name,
                request,
                System.nanoTime(),
                Operation.NEVER,
                new Outcome.Unknown("not waited for")));
        Futures.addCallback(
                KVGrpc.newFutureStub(member).compact(request),
                new FutureCallback<>() {
                    @Override
                    public void onSuccess(CompactionResponse response) {
                        recordResponse(index, response);
                    }

                    @Override
                    public void onFailure(Throwable error) {
                        // The operation is already recorded with an unknown outcome.
                    }
                },
                MoreExecutors.directExecutor());
    }

    private synchronized void recordResponse(int index, CompactionResponse response) {
        Operation pending = recordedOperations.get(index);
        recordedOperations.set(index, pending.withOutcome(System.nanoTime(), new Outcome.Succeeded(response)));
    }

    /// Returns `history` merged with this client's operations, ordered by call time.
    synchronized History mergeInto(History history) {
        var operations = new ArrayList<>(history.operations());
        operations.addAll(recordedOperations);
        operations.sort(Comparator.comparingLong(Operation::startNanos));
        var renumbered = new ArrayList<Operation>();
        for (Operation operation : operations) {
            renumbered.add(operation.withNumber(renumbered.size()));
        }
        return new History(renumbered, history.watches(), history.isSettled(), history.maxMembers());
    }
}
