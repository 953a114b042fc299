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
    private final List<Operation> recorded = new ArrayList<>();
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
        recorded.add(new Operation(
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
        Operation called = recorded.get(index);
        recorded.set(index, called.with(System.nanoTime(), new Outcome.Answered(response)));
    }

    /// Returns `history` merged with this client's operations, ordered by call time.
    synchronized History into(History history) {
        var all = new ArrayList<>(history.operations());
        all.addAll(recorded);
        all.sort(Comparator.comparingLong(Operation::called));
        var numbered = new ArrayList<Operation>();
        for (Operation one : all) {
            numbered.add(one.numbered(numbered.size()));
        }
        return new History(numbered, history.watches(), history.settled(), history.members());
    }
}
