package dev.cetera.lab.load;

import static dev.cetera.lab.load.CapacityRun.key;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntToLongFunction;

/// The loads of [Capacity] that write keys and then delete them all. Confined to one thread.
final class DeletionLoads {
    private static final Duration TIMEOUT = Duration.ofMinutes(30);
    private static final ByteString VALUE = ByteString.copyFrom(new byte[64]);
    private static final long LONG_TTL_SECONDS = 86_400;
    private static final long SHORT_TTL_SECONDS = 10;
    private static final double POLL_SECONDS = 0.005;

    private final CapacityRun run;
    private final KVGrpc.KVBlockingStub kv;
    private final LeaseGrpc.LeaseBlockingStub leases;

    DeletionLoads(CapacityRun run) {
        this.run = run;
        this.kv = KVGrpc.newBlockingStub(run.channel(1)).withDeadlineAfter(TIMEOUT);
        this.leases = LeaseGrpc.newBlockingStub(run.channel(1)).withDeadlineAfter(TIMEOUT);
    }

    void delete(int keys) throws IOException, InterruptedException {
        fill(keys, _ -> 0);
        var deleteAll = DeleteRangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(keys));
        measure(keys, 1, () -> {
            var _ = kv.deleteRange(deleteAll.build());
        });
    }

    void revoke(int keys) throws IOException, InterruptedException {
        grant(1, LONG_TTL_SECONDS);
        fill(keys, _ -> 1);
        measure(keys, 1, () -> {
            var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build());
        });
    }

    /// Renews the leases until all keys are written, and then once more, so that they end together.
    void expire(int keys) throws IOException, InterruptedException {
        int count = Math.min(keys, run.options().leases);
        var renewals = new Responses<LeaseKeepAliveResponse>(response -> {
            if (response.getTTL() <= 0) {
                throw new IllegalStateException("a lease expired while its keys were written");
            }
            return 1;
        });
        var stream = LeaseGrpc.newStub(run.channel(2)).leaseKeepAlive(renewals);
        Runnable renewAll = () -> {
            for (int id = 1; id <= count; id++) {
                stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
            }
            renewals.await(count);
        };
        for (int id = 1; id <= count; id++) {
            grant(id, SHORT_TTL_SECONDS);
        }
        try (var timer = Executors.newSingleThreadScheduledExecutor()) {
            var _ = timer.scheduleWithFixedDelay(renewAll, 0, 1, TimeUnit.SECONDS);
            fill(keys, index -> 1L + index % count);
        }
        renewAll.run();
        // The leader looks for expired leases twice a second, so the time is up to half a second too long.
        Stopwatch.sleep(SHORT_TTL_SECONDS - 1);
        measure(keys, count, () -> Stopwatch.sleep(1), 1);
    }

    private void grant(long id, long ttlSeconds) {
        var _ = leases.leaseGrant(
                LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build());
    }

    private void fill(int keys, IntToLongFunction lease) {
        run.fill(
                keys,
                index -> PutRequest.newBuilder()
                        .setKey(key(index))
                        .setValue(VALUE)
                        .setLease(lease.applyAsLong(index))
                        .build());
    }

    private void measure(int keys, int revisions, Stopwatch.Step delete) throws IOException, InterruptedException {
        measure(keys, revisions, delete, 0);
    }

    /// Runs `delete` beside a reader, and waits until the keys are gone.
    ///
    /// @param revisions the number of revisions that delete the keys; the first keys are one of each
    /// @param leadSeconds the part of `delete` that precedes the deletion
    private void measure(int keys, int revisions, Stopwatch.Step delete, double leadSeconds)
            throws IOException, InterruptedException {
        var events = run.options().watch ? watch(keys) : null;
        long term = run.term();
        var finished = new AtomicBoolean();
        var read = RangeRequest.newBuilder().setKey(key(keys - 1)).setSerializable(true);
        var reader = KVGrpc.newBlockingStub(run.channel(3)).withDeadlineAfter(TIMEOUT);
        var _ = reader.range(read.build()); // the first read loads classes on both sides
        var longestRead = CompletableFuture.supplyAsync(
                () -> longestMillis(reader, read.build(), finished), Thread.ofPlatform()::start);
        double seconds;
        try {
            seconds = Stopwatch.seconds(() -> {
                boolean _ = finishesInTime(delete);
                awaitDeleted(revisions);
            });
        } finally {
            finished.set(true);
        }
        run.recordDeletion(new CapacityRun.Deletion(seconds - leadSeconds, longestRead.join(), run.term() != term));
        awaitDeleted(keys);
        if (events != null) {
            events.await(keys);
        }
    }

    private void awaitDeleted(int firstKeys) throws IOException, InterruptedException {
        var count = RangeRequest.newBuilder()
                .setKey(key(0))
                .setRangeEnd(key(firstKeys))
                .setCountOnly(true)
                .build();
        var isDeleted = new AtomicBoolean();
        while (!finishesInTime(() -> isDeleted.set(kv.range(count).getCount() == 0)) || !isDeleted.get()) {
            Stopwatch.sleep(POLL_SECONDS);
        }
    }

    /// Returns false if the server's request timeout ended the step. A large deletion outlasts it, and is applied.
    static boolean finishesInTime(Stopwatch.Step step) throws IOException, InterruptedException {
        try {
            step.run();
            return true;
        } catch (StatusRuntimeException e) {
            if (!isServerTimeout(e.getStatus())) {
                throw e;
            }
            return false;
        }
    }

    private static boolean isServerTimeout(Status status) {
        String text = String.valueOf(status.getDescription());
        return text.startsWith(Refusal.TIMED_OUT.text()) || text.equals("context deadline exceeded");
    }

    private static double longestMillis(KVGrpc.KVBlockingStub reader, RangeRequest read, AtomicBoolean finished) {
        long longestNanos = 0;
        do {
            long start = System.nanoTime();
            var _ = reader.range(read);
            longestNanos = Math.max(longestNanos, System.nanoTime() - start);
            LockSupport.parkNanos(Math.round(POLL_SECONDS * 1e9));
        } while (!finished.get());
        return longestNanos / 1e6;
    }

    /// Returns the responses of a new watcher, which count its events that have the previous value.
    private Responses<WatchResponse> watch(int keys) {
        var responses = new Responses<WatchResponse>(response -> {
            if (response.getCanceled()) {
                throw new IllegalStateException("the watch was cancelled: " + response.getCancelReason());
            }
            return response.getCreated()
                    ? 1
                    : (int) response.getEventsList().stream()
                            .filter(event -> event.getPrevKv().getValue().equals(VALUE))
                            .count();
        });
        var create = WatchCreateRequest.newBuilder()
                .setKey(key(0))
                .setRangeEnd(key(keys))
                .setPrevKv(true)
                .setFragment(true);
        WatchGrpc.newStub(run.channel(4))
                .watch(responses)
                .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
        responses.await(1);
        return responses;
    }
}
