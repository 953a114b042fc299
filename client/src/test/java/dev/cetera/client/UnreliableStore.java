package dev.cetera.client;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import io.grpc.Server;
import io.grpc.Status;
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
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// A store with history and leases, behind a network that delays, reorders and drops its responses. Guarded by its own
/// lock.
final class UnreliableStore implements AutoCloseable {
    private final Random random;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Server server;

    /// The change of each revision from 2 on.
    private final List<Event> history = new ArrayList<>();

    private final List<Outlet<?>> streams = new ArrayList<>();
    private final List<Consumer<Event>> watchers = new ArrayList<>();
    private final Map<Long, Long> leaseDeadlines = new HashMap<>();
    private long clusterId = 1;
    private long compactRevision;
    private long ttlSeconds;
    volatile int minDelayMillis;
    volatile int maxDelayMillis = 10;
    volatile double lossRate;

    UnreliableStore(long seed) throws IOException {
        random = new Random(seed);
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(new KvService())
                .addService(new WatchService())
                .addService(new LeaseService())
                .build()
                .start();
    }

    String endpoint() {
        return "http://127.0.0.1:" + server.getPort();
    }

    synchronized long revision() {
        return history.size() + 1L;
    }

    /// Puts a random value at a random key, or deletes that key.
    synchronized void change() {
        var key = ByteString.copyFromUtf8("k" + random.nextInt(8));
        var event = Event.newBuilder();
        event.getKvBuilder()
                .setKey(key)
                .setModRevision(revision() + 1)
                .setValue(ByteString.copyFromUtf8("" + random.nextInt()));
        event.setType(random.nextInt(3) == 0 ? Event.EventType.DELETE : Event.EventType.PUT);
        history.add(event.build());
        watchers.forEach(watcher -> watcher.accept(event.build()));
    }

    synchronized void compact() {
        compactRevision = revision();
    }

    synchronized void breakStreams() {
        streams.forEach(Outlet::fail);
        streams.clear();
        watchers.clear();
    }

    /// Goes back to a revision, and makes some changes before any client has reconnected.
    synchronized void restore(long revision, boolean changesId, int changes) {
        breakStreams();
        history.subList((int) revision - 1, history.size()).clear();
        compactRevision = Math.min(compactRevision, revision);
        clusterId += changesId ? 1 : 0;
        for (int i = 0; i < changes; i++) {
            change();
        }
    }

    synchronized List<KeyValue> content() {
        return contentAt(revision()).map(Protos::keyValue).toList();
    }

    private Stream<dev.cetera.api.mvccpb.KeyValue> contentAt(long revision) {
        var last = new TreeMap<String, Event>();
        history.subList(0, (int) revision - 1)
                .forEach(event -> last.put(event.getKv().getKey().toStringUtf8(), event));
        return last.values().stream()
                .filter(event -> event.getType() == Event.EventType.PUT)
                .map(Event::getKv);
    }

    synchronized boolean hasLease(long id) {
        return leaseDeadlines.containsKey(id) && leaseDeadlines.get(id) - System.nanoTime() > 0;
    }

    private ResponseHeader header() {
        return ResponseHeader.newBuilder()
                .setClusterId(clusterId)
                .setRevision(revision())
                .build();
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
            if (random.nextDouble() < lossRate) {
                fail();
            }
            delay(() -> observer.onNext(response));
        }

        void delay(Runnable action) {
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
                public void onError(Throwable error) {}

                @Override
                public void onCompleted() {}
            };
        }
    }

    private final class KvService extends KVGrpc.KVImplBase {
        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
            synchronized (UnreliableStore.this) {
                long revision = request.getRevision() == 0 ? revision() : request.getRevision();
                if (revision > revision() || revision < compactRevision) {
                    observer.onError((revision > revision() ? Refusal.FUTURE_REVISION : Refusal.COMPACTED)
                            .status()
                            .asException());
                    return;
                }
                var kvs = contentAt(revision)
                        .filter(kv ->
                                !request.getRangeEnd().isEmpty() || kv.getKey().equals(request.getKey()));
                var outlet = new Outlet<>(observer);
                outlet.send(RangeResponse.newBuilder()
                        .setHeader(header())
                        .addAllKvs(kvs.toList())
                        .build());
                outlet.delay(observer::onCompleted);
            }
        }
    }

    private final class WatchService extends WatchGrpc.WatchImplBase {
        private long nextId;

        @Override
        public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
            var outlet = new Outlet<>(observer);
            return outlet.serve(request -> {
                if (request.hasCreateRequest()) {
                    long start = request.getCreateRequest().getStartRevision();
                    create(outlet, nextId++, start == 0 ? revision() + 1 : start);
                }
            });
        }

        private void create(Outlet<WatchResponse> outlet, long id, long start) {
            Supplier<WatchResponse.Builder> response =
                    () -> WatchResponse.newBuilder().setHeader(header()).setWatchId(id);
            outlet.send(response.get().setCreated(true).build());
            if (start < compactRevision) {
                outlet.send(response.get()
                        .setCanceled(true)
                        .setCompactRevision(compactRevision)
                        .build());
                return;
            }
            Consumer<Event> watcher = event -> {
                if (event.getKv().getModRevision() >= start) {
                    outlet.send(response.get().addEvents(event).build());
                }
            };
            history.forEach(watcher);
            watchers.add(watcher);
        }
    }

    private final class LeaseService extends LeaseGrpc.LeaseImplBase {
        @Override
        public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
            synchronized (UnreliableStore.this) {
                ttlSeconds = request.getTTL();
                long id = leaseDeadlines.size() + 1L;
                observer.onNext(LeaseGrantResponse.newBuilder()
                        .setHeader(header())
                        .setID(id)
                        .setTTL(renew(id))
                        .build());
                observer.onCompleted();
            }
        }

        private long renew(long id) {
            leaseDeadlines.put(id, System.nanoTime() + TimeUnit.SECONDS.toNanos(ttlSeconds));
            return ttlSeconds;
        }

        @Override
        public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> observer) {
            var outlet = new Outlet<>(observer);
            return outlet.serve(request -> outlet.send(LeaseKeepAliveResponse.newBuilder()
                    .setHeader(header())
                    .setID(request.getID())
                    .setTTL(hasLease(request.getID()) ? renew(request.getID()) : 0)
                    .build()));
        }
    }
}
