package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.testkit.Await;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/// The client that [Mix] must not harm. It holds a lock with a TTL of 5 s at each member. At the first member it
/// watches a prefix, and sends small puts, gets, lists and transactions, each timed from when it was due.
///
/// Confined to one thread. Its timer and its callbacks share only thread-safe objects with that.
final class WellBehavedClient implements AutoCloseable {
    private static final long TTL_SECONDS = 5;
    private static final long REQUEST_INTERVAL_NANOS = 5_000_000;
    private static final int KEYS = 5;
    private static final RangeRequest LIST =
            RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)).build();

    /// @param renewalGapSeconds the longest time for which a lock had no successful renewal
    /// @param losses the locks and the watch that were lost
    record Outcome(Histogram latencyNanos, Map<String, Long> errors, double renewalGapSeconds, List<String> losses) {}

    private final ScheduledExecutorService timer = Meter.newScheduler();
    private final Meter meter = new Meter(Long.MAX_VALUE, timer);
    private final Connections connections;
    private final List<HeldLock> locks = new ArrayList<>();
    private final AtomicLong inFlight = new AtomicLong();
    private final AtomicLong acknowledgedWrites = new AtomicLong();
    private final Responses<WatchResponse> events = new Responses<>(response -> {
        if (response.getCanceled()) {
            throw new IllegalStateException("cancelled " + response.getCancelReason());
        }
        return response.getCreated() ? 1 : response.getEventsCount();
    });

    WellBehavedClient(List<String> endpoints) {
        connections = Connections.withOwnEventLoop(endpoints, endpoints.size());
    }

    void start() {
        for (int i = 0; i < connections.count(); i++) {
            var lock = new HeldLock(connections.channel(i));
            locks.add(lock);
            var _ = timer.scheduleAtFixedRate(lock::renew, 0, 1, TimeUnit.SECONDS);
        }
        var create = WatchCreateRequest.newBuilder().setKey(LIST.getKey()).setRangeEnd(LIST.getRangeEnd());
        WatchGrpc.newStub(connections.channel(0))
                .watch(events)
                .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
        events.await(1);
        send(0, System.nanoTime());
    }

    private static ByteString key(int index) {
        return ByteString.copyFromUtf8("/service/" + index);
    }

    private void send(int number, long dueNanos) {
        if (meter.isStopped()) {
            return;
        }
        var kv = KVGrpc.newStub(connections.channel(0)).withDeadlineAfter(Cluster.WAIT_TIMEOUT.dividedBy(2));
        var key = key(number % KEYS);
        var put = PutRequest.newBuilder().setKey(key).setValue(key).build();
        inFlight.incrementAndGet();
        switch (number % 4) {
            case 0 -> kv.put(put, timed(dueNanos, 1));
            case 1 -> kv.range(RangeRequest.newBuilder().setKey(key).build(), timed(dueNanos, 0));
            case 2 -> kv.range(LIST, timed(dueNanos, 0));
            default ->
                kv.txn(
                        TxnRequest.newBuilder()
                                .addSuccess(RequestOp.newBuilder().setRequestRange(LIST))
                                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                                .build(),
                        timed(dueNanos, 1));
        }
        long nextNanos = dueNanos + REQUEST_INTERVAL_NANOS;
        meter.scheduleAt(nextNanos, () -> send(number + 1, nextNanos));
    }

    private <T> StreamObserver<T> timed(long dueNanos, int writes) {
        return new StreamObserver<>() {
            @Override
            public void onNext(T response) {
                acknowledgedWrites.addAndGet(writes);
            }

            @Override
            public void onError(Throwable error) {
                var status = Status.fromThrowable(error);
                meter.recordError(
                        status.getCode() == Status.Code.DEADLINE_EXCEEDED
                                ? "no response"
                                : String.valueOf(error.getMessage()));
                onCompleted();
            }

            @Override
            public void onCompleted() {
                meter.recordLatency(System.nanoTime() - dueNanos);
                inFlight.decrementAndGet();
            }
        };
    }

    /// Stops sending, and waits for the responses and for an event for each acknowledged write.
    Outcome finish() {
        meter.stop();
        Await.await("all calls have ended", Cluster.WAIT_TIMEOUT, () -> inFlight.get() == 0);
        var losses = new ArrayList<String>();
        try {
            events.await(Math.toIntExact(acknowledgedWrites.get()));
        } catch (CompletionException | IllegalStateException e) {
            losses.add("lost the watch: " + e.getMessage());
        }
        double gapSeconds =
                locks.stream().mapToLong(HeldLock::longestGapNanos).max().orElseThrow() / 1e9;
        if (gapSeconds >= TTL_SECONDS || !locks.stream().allMatch(HeldLock::exists)) {
            losses.add("lost a lock");
        }
        return new Outcome(meter.takeInterval(), meter.errors(), gapSeconds, losses);
    }

    @Override
    public void close() {
        timer.shutdownNow();
        connections.close();
    }

    /// A lock, and the stream that renews its lease. A failed stream is replaced at the next renewal.
    private static final class HeldLock implements StreamObserver<LeaseKeepAliveResponse> {
        private final ManagedChannel channel;
        private final long lease;
        private final ByteString key;
        private final AtomicLong longestGapNanos = new AtomicLong();
        private final AtomicBoolean streamEnded = new AtomicBoolean();
        private @Nullable StreamObserver<LeaseKeepAliveRequest> stream;
        private volatile long renewedNanos;

        HeldLock(ManagedChannel channel) {
            this.channel = channel;
            lease = LeaseGrpc.newBlockingStub(channel)
                    .leaseGrant(
                            LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
                    .getID();
            renewedNanos = System.nanoTime();
            var request = LockRequest.newBuilder()
                    .setName(ByteString.copyFromUtf8("/lock/" + lease))
                    .setLease(lease);
            key = LockGrpc.newBlockingStub(channel).lock(request.build()).getKey();
        }

        void renew() {
            if (stream == null || streamEnded.getAndSet(false)) {
                stream = LeaseGrpc.newStub(channel).leaseKeepAlive(this);
            }
            stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        }

        long longestGapNanos() {
            return Math.max(longestGapNanos.get(), System.nanoTime() - renewedNanos);
        }

        boolean exists() {
            try {
                var request = RangeRequest.newBuilder()
                        .setKey(key)
                        .setSerializable(true)
                        .build();
                return KVGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(Cluster.WAIT_TIMEOUT)
                                .range(request)
                                .getCount()
                        == 1;
            } catch (StatusRuntimeException _) {
                return false;
            }
        }

        @Override
        public void onNext(LeaseKeepAliveResponse response) {
            if (response.getTTL() > 0) {
                longestGapNanos.set(longestGapNanos());
                renewedNanos = System.nanoTime();
            }
        }

        @Override
        public void onError(Throwable error) {
            streamEnded.set(true);
        }

        @Override
        public void onCompleted() {
            streamEnded.set(true);
        }
    }
}
