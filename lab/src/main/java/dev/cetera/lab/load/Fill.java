package dev.cetera.lab.load;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;

/// Writes the first keys of a [Dataset] in index order, in transactions of many puts. Single-use. Its writers share
/// only the index of the next key.
final class Fill {
    /// Below etcd's default limit of 128 operations per transaction.
    private static final int PUTS_PER_TXN = 100;

    /// How long one transaction may take, including its retries.
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final Duration FIRST_BACKOFF = Duration.ofMillis(5);
    private static final Duration MAX_BACKOFF = Duration.ofMillis(500);
    private static final int REPORT_KEYS = 1_000_000;

    private final IntFunction<PutRequest> put;
    private final int keys;
    private final Channel channel;
    private final AtomicLong nextIndex = new AtomicLong();

    Fill(Dataset dataset, int keys, Channel channel) {
        this(dataset::put, keys, channel);
    }

    /// Writes the puts that `put` returns for the indexes below `keys`.
    Fill(IntFunction<PutRequest> put, int keys, Channel channel) {
        this.put = put;
        this.keys = keys;
        this.channel = channel;
    }

    /// Returns when all keys are written.
    ///
    /// @param writers the number of transactions in flight
    /// @param progress receives the number of keys after each million, on a writer's thread
    void run(int writers, IntConsumer progress) {
        try (var threads = Executors.newFixedThreadPool(writers)) {
            var futures = new ArrayList<CompletableFuture<Void>>();
            for (int i = 0; i < writers; i++) {
                futures.add(CompletableFuture.runAsync(() -> write(progress), threads));
            }
            futures.forEach(CompletableFuture::join);
        }
    }

    private void write(IntConsumer progress) {
        try {
            for (long firstIndex = nextIndex.getAndAdd(PUTS_PER_TXN);
                    firstIndex < keys;
                    firstIndex = nextIndex.getAndAdd(PUTS_PER_TXN)) {
                int end = (int) Math.min(keys, firstIndex + PUTS_PER_TXN);
                var txn = TxnRequest.newBuilder();
                for (int index = (int) firstIndex; index < end; index++) {
                    txn.addSuccess(RequestOp.newBuilder().setRequestPut(put.apply(index)));
                }
                send(txn.build().toByteArray());
                if (end % REPORT_KEYS == 0) {
                    progress.accept(end);
                }
            }
        } finally {
            nextIndex.set(keys); // after a failure, this stops the other writers
        }
    }

    private void send(byte[] txn) {
        var options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        for (long backoff = FIRST_BACKOFF.toNanos(); ; backoff = Math.min(2 * backoff, MAX_BACKOFF.toNanos())) {
            try {
                var _ = ClientCalls.blockingUnaryCall(channel, RawMethods.TXN, options, txn);
                return;
            } catch (StatusRuntimeException e) {
                if (!isOverload(e.getStatus())) {
                    throw e;
                }
                LockSupport.parkNanos(backoff);
            }
        }
    }

    /// A transaction that timed out may have been applied. Repeating it only adds a revision.
    private static boolean isOverload(Status status) {
        return Refusal.TOO_MANY_REQUESTS.text().equals(status.getDescription())
                || Refusal.TIMED_OUT.text().equals(status.getDescription());
    }
}
