package dev.cetera.client;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A store with history and leases, behind a network that delays, reorders and drops its responses. Guarded by its own
/// lock.
public final class UnreliableStore implements AutoCloseable {
    private final Random random;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Server server;

    private final List<Outlet<?>> streams = new ArrayList<>();
    private final List<Consumer<List<Event>>> watchers = new ArrayList<>();
    private final Map<Long, LeaseTerm> leases = new HashMap<>();
    private final ModelKeyspace keys =
            new ModelKeyspace(leases::containsKey, events -> watchers.forEach(watcher -> watcher.accept(events)));
    private long lastLeaseId;
    volatile int minDelayMillis;
    volatile int maxDelayMillis = 10;
    public volatile double lossRate;

    /// While false, renewals get no response, so no client notices a restore through them.
    public volatile boolean servesRenewals = true;

    /// The response to each unary call, which is then not executed; null to execute it.
    volatile @Nullable Refusal refusal;

    private final AtomicInteger openStreams = new AtomicInteger();

    /// Runs the lease grants.
    volatile Executor grantExecutor = Runnable::run;

    private record LeaseTerm(long ttlSeconds, long startNanos) {
        boolean isOver() {
            return System.nanoTime() - startNanos >= TimeUnit.SECONDS.toNanos(ttlSeconds);
        }
    }

    /// A state of the store.
    ///
    /// @param leaseTtls the TTL in seconds of each lease
    public record Backup(long revision, Map<Long, Long> leaseTtls) {}

    /// How the revision and the cluster ID continue after a restore.
    public enum Restore {
        /// At the revision of the backup.
        PLAIN,
        /// The same, but other writes reach the earlier revision before any client has reconnected.
        CAUGHT_UP,
        /// With `--bump-revision` and `--mark-compacted`.
        BUMPED,
        /// At the revision of the backup, with another cluster ID.
        NEW_ID
    }

    public UnreliableStore(long seed) throws IOException {
        random = new Random(seed);
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new KvService())
                .addService(new WatchService())
                .addService(new LeaseService())
                .build()
                .start();
        var unused = timer.scheduleWithFixedDelay(this::expireLeases, 50, 50, TimeUnit.MILLISECONDS);
    }

    public String endpoint() {
        return "http://127.0.0.1:" + server.getPort();
    }

    synchronized long revision() {
        return keys.revision;
    }

    /// Puts a random value at a random key, or deletes that key.
    synchronized void change() {
        var key = ByteString.copyFromUtf8("k" + random.nextInt(8));
        var value = ByteString.copyFromUtf8("" + random.nextInt());
        if (random.nextInt(3) == 0) {
            keys.delete(key);
        } else {
            keys.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
        }
        keys.commit();
    }

    public synchronized void compact() {
        keys.compactRevision = revision();
    }

    public synchronized void breakStreams() {
        streams.forEach(Outlet::fail);
        streams.clear();
        watchers.clear();
    }

    /// Goes back to a revision, and makes some changes before any client has reconnected.
    synchronized void restore(long revision, boolean changesId, int changes) {
        breakStreams();
        keys.revertTo(revision);
        keys.clusterId += changesId ? 1 : 0;
        for (int i = 0; i < changes; i++) {
            change();
        }
    }

    /// Returns to a backup. As in etcd, each of its leases begins a full TTL.
    public synchronized void restore(Backup backup, Restore kind) {
        leases.clear();
        backup.leaseTtls().forEach(this::startLease);
        restore(
                backup.revision(),
                kind == Restore.NEW_ID,
                kind == Restore.CAUGHT_UP ? (int) (revision() - backup.revision()) : 0);
        if (kind == Restore.BUMPED) {
            keys.revision += 1_000_000;
            compact();
        }
    }

    public synchronized Backup backup() {
        var ttls = new HashMap<Long, Long>();
        leases.forEach((id, term) -> ttls.put(id, term.ttlSeconds()));
        return new Backup(revision(), ttls);
    }

    synchronized List<KeyValue> content() {
        return content("");
    }

    /// Returns the keys with a prefix, in key order.
    public synchronized List<KeyValue> content(String prefix) {
        return keys.content(0).stream()
                .map(Protos::keyValue)
                .filter(kv -> kv.key().string().startsWith(prefix))
                .toList();
    }

    /// Runs a transaction without a client.
    public synchronized TxnResponse commit(Txn txn) {
        return Protos.txnResponse(keys.txn(Protos.txn(txn)));
    }

    /// Returns the number of watch and keep-alive streams that were opened since they last broke.
    public synchronized int streamCount() {
        return streams.size();
    }

    /// Returns the number of watches that were created since the streams last broke.
    public synchronized int watchCount() {
        return watchers.size();
    }

    /// Returns the number of streams that their clients have not canceled.
    int openStreamCount() {
        return openStreams.get();
    }

    synchronized int leaseCount() {
        return leases.size();
    }

    public synchronized boolean hasLease(long id) {
        var term = leases.get(id);
        return term != null && !term.isOver();
    }

    private void startLease(long id, long ttlSeconds) {
        leases.put(id, new LeaseTerm(ttlSeconds, System.nanoTime()));
    }

    private synchronized void expireLeases() {
        List.copyOf(leases.keySet()).stream().filter(id -> !hasLease(id)).forEach(this::revoke);
    }

    private void revoke(long id) {
        if (leases.remove(id) == null) {
            throw Refusal.LEASE_NOT_FOUND.status().asRuntimeException();
        }
        keys.content(0).stream().filter(kv -> kv.getLease() == id).forEach(kv -> keys.delete(kv.getKey()));
        keys.commit();
    }

    private synchronized <A> void respond(StreamObserver<A> observer, Supplier<A> handler) {
        if (timer.isShutdown()) {
            return;
        }
        var error = refusal;
        if (error != null) {
            observer.onError(error.status().asRuntimeException());
            return;
        }
        try {
            new Outlet<>(observer).complete(handler.get());
        } catch (StatusRuntimeException e) {
            observer.onError(e);
        }
    }

    @Override
    public void close() {
        server.shutdownNow();
        timer.shutdownNow();
    }

    /// The responses of one call. They keep their order, but not that with other calls.
    private final class Outlet<A> {
        private final StreamObserver<A> observer;
        private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();
        private volatile boolean failed;

        Outlet(StreamObserver<A> observer) {
            this.observer = observer;
        }

        void send(A response) {
            deliver(() -> observer.onNext(response));
        }

        /// Ends a unary call in one task. gRPC buffers the response until the call completes, and would never
        /// release it if the store closed in between.
        void complete(A response) {
            deliver(() -> {
                observer.onNext(response);
                observer.onCompleted();
            });
        }

        private void deliver(Runnable action) {
            if (random.nextDouble() < lossRate) {
                fail();
            }
            queue.add(action);
            var unused = timer.schedule(
                    () -> {
                        if (!failed) {
                            queue.remove().run();
                        }
                    },
                    random.nextInt(minDelayMillis, maxDelayMillis + 1),
                    TimeUnit.MILLISECONDS);
        }

        void fail() {
            failed = true;
            timer.execute(() -> observer.onError(Status.UNAVAILABLE.asException()));
        }

        <Q> StreamObserver<Q> serve(Consumer<Q> handler) {
            synchronized (UnreliableStore.this) {
                streams.add(this);
                openStreams.incrementAndGet();
            }
            return new StreamObserver<>() {
                @Override
                public void onNext(Q request) {
                    synchronized (UnreliableStore.this) {
                        if (!failed && !timer.isShutdown()) {
                            handler.accept(request);
                        }
                    }
                }

                @Override
                public void onError(Throwable error) {
                    openStreams.decrementAndGet();
                }

                @Override
                public void onCompleted() {}
            };
        }
    }

    private final class KvService extends KVGrpc.KVImplBase {
        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
            respond(observer, () -> keys.range(request));
        }

        @Override
        public void txn(TxnRequest request, StreamObserver<dev.cetera.api.etcdserverpb.TxnResponse> observer) {
            respond(observer, () -> keys.txn(request));
        }

        @Override
        public void put(PutRequest request, StreamObserver<PutResponse> observer) {
            respond(
                    observer,
                    () -> PutResponse.newBuilder()
                            .setHeader(apply(RequestOp.newBuilder().setRequestPut(request)))
                            .build());
        }

        @Override
        public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> observer) {
            respond(
                    observer,
                    () -> DeleteRangeResponse.newBuilder()
                            .setHeader(apply(RequestOp.newBuilder().setRequestDeleteRange(request)))
                            .build());
        }

        private ResponseHeader apply(RequestOp.Builder op) {
            return keys.txn(TxnRequest.newBuilder().addSuccess(op).build()).getHeader();
        }
    }

    private final class WatchService extends WatchGrpc.WatchImplBase {
        private long nextId;

        @Override
        public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
            var outlet = new Outlet<>(observer);
            return outlet.serve(request -> {
                if (request.hasCreateRequest()) {
                    create(outlet, nextId++, request.getCreateRequest());
                }
            });
        }

        private void create(Outlet<WatchResponse> outlet, long id, WatchCreateRequest request) {
            long start = request.getStartRevision() == 0 ? revision() + 1 : request.getStartRevision();
            Supplier<WatchResponse.Builder> response =
                    () -> WatchResponse.newBuilder().setHeader(keys.header()).setWatchId(id);
            outlet.send(response.get().setCreated(true).build());
            if (start < keys.compactRevision) {
                outlet.send(response.get()
                        .setCanceled(true)
                        .setCompactRevision(keys.compactRevision)
                        .build());
                return;
            }
            Consumer<List<Event>> watcher = events -> {
                var matching = events.stream()
                        .filter(event -> event.getKv().getModRevision() >= start
                                && ModelKeyspace.contains(request.getKey(), request.getRangeEnd(), event.getKv())
                                && !request.getFiltersList()
                                        .contains(
                                                event.getType() == Event.EventType.PUT
                                                        ? FilterType.NOPUT
                                                        : FilterType.NODELETE))
                        .toList();
                if (!matching.isEmpty()) {
                    outlet.send(response.get().addAllEvents(matching).build());
                }
            };
            keys.eventsFrom(start).stream()
                    .collect(Collectors.groupingBy(
                            event -> event.getKv().getModRevision(), TreeMap::new, Collectors.toList()))
                    .values()
                    .forEach(watcher);
            watchers.add(watcher);
        }
    }

    private final class LeaseService extends LeaseGrpc.LeaseImplBase {
        @Override
        public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
            grantExecutor.execute(() -> respond(observer, () -> {
                startLease(++lastLeaseId, request.getTTL());
                return LeaseGrantResponse.newBuilder()
                        .setHeader(keys.header())
                        .setID(lastLeaseId)
                        .setTTL(request.getTTL())
                        .build();
            }));
        }

        @Override
        public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
            respond(observer, () -> {
                revoke(request.getID());
                return LeaseRevokeResponse.newBuilder().setHeader(keys.header()).build();
            });
        }

        /// Returns the TTL, or 0 if the lease is gone.
        private long renew(long id) {
            var term = leases.get(id);
            if (term == null || term.isOver()) {
                return 0;
            }
            startLease(id, term.ttlSeconds());
            return term.ttlSeconds();
        }

        @Override
        public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> observer) {
            var outlet = new Outlet<>(observer);
            return outlet.serve(request -> {
                if (servesRenewals) {
                    outlet.send(LeaseKeepAliveResponse.newBuilder()
                            .setHeader(keys.header())
                            .setID(request.getID())
                            .setTTL(renew(request.getID()))
                            .build());
                }
            });
        }
    }
}
