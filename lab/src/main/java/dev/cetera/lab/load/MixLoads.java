package dev.cetera.lab.load;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.load.MixOptions.Kind;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// The slow and greedy clients of [Mix], all at one member. Each load has the keys below its own prefix. Once they are
/// prepared, different loads may run on different threads.
final class MixLoads implements AutoCloseable {
    static final int SCANNERS = 8;

    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(45);
    private static final int LARGE_VALUE_BYTES = 10_000;
    private static final int SMALL_VALUE_BYTES = 8;
    private static final int STEADY_KEYS = 200;
    private static final int STEADY_BYTES_PER_SECOND = 100_000;
    private static final int PROXY_KEYS = 600;
    private static final int FILL_WRITERS = 16;

    private final MixOptions options;
    private final Member member;
    private final Connections connections;
    /// Returns whether the run has ended.
    private final BooleanSupplier stopped;

    private long lease;
    private @Nullable Process proxy;
    private String proxyAddress = "";

    MixLoads(MixOptions options, Member member, BooleanSupplier stopped) {
        this.options = options;
        this.member = member;
        this.connections = new Connections(List.of(member.endpoint()), 2);
        this.stopped = stopped;
    }

    /// Writes the keys of a load, unless they exist.
    void prepare(Kind kind) throws IOException {
        switch (kind) {
            case READERS -> fill(kind, 30, LARGE_VALUE_BYTES, 0);
            case STEADY -> fill(kind, STEADY_KEYS, LARGE_VALUE_BYTES, 0);
            case STALLED -> fill(kind, 2_000, LARGE_VALUE_BYTES, 0);
            case SCANS -> fill(kind, options.scanKeys, SMALL_VALUE_BYTES, 0);
            case WATCH -> fill(kind, options.watchKeys, SMALL_VALUE_BYTES, 0);
            case DELETE -> fill(kind, options.deleteKeys, SMALL_VALUE_BYTES, 0);
            case REVOKE -> {
                if (count(kind) < options.revokeKeys || lease == 0) {
                    lease = leases().leaseGrant(LeaseGrantRequest.newBuilder()
                                    .setTTL(86_400)
                                    .build())
                            .getID();
                    fill(kind, options.revokeKeys, SMALL_VALUE_BYTES, lease);
                }
            }
            case PROXY -> {
                fill(kind, PROXY_KEYS, LARGE_VALUE_BYTES, 0);
                startProxy();
            }
            case ALL -> throw new IllegalArgumentException("not a single load");
        }
    }

    /// Runs a load once. A refused request throws [IOException] or [StatusRuntimeException].
    void runRound(Kind kind) throws IOException, InterruptedException {
        if (kind.hasLargeEntries()) {
            prepare(kind); // the previous round has deleted the keys
        }
        switch (kind) {
            case READERS -> withUnreadLists(kind, options.readers, () -> duringPause(() -> Stopwatch.sleep(1)));
            case STEADY -> listSteadily();
            case STALLED -> withUnreadLists(kind, 1, () -> duringPause(this::overwriteAndCompact));
            case PROXY -> list(proxyAddress, range(kind), (long) PROXY_KEYS * LARGE_VALUE_BYTES);
            case SCANS -> {
                withUnreadLists(kind, 1, () -> Stopwatch.sleep(1));
                list(member.endpoint(), range(kind), options.scanKeys);
            }
            case WATCH -> deleteWatchedKeys();
            case REVOKE ->
                awaitDeleted(kind, () -> {
                    var _ = leases().leaseRevoke(
                                    LeaseRevokeRequest.newBuilder().setID(lease).build());
                });
            case DELETE -> delete(kind);
            case ALL -> throw new IllegalArgumentException("not a single load");
        }
    }

    private void withUnreadLists(Kind kind, int count, Stopwatch.Step meanwhile)
            throws IOException, InterruptedException {
        var sockets = new ArrayList<RangeSocket>();
        try {
            for (int i = 0; i < count; i++) {
                sockets.add(new RangeSocket(member.endpoint(), i));
                sockets.getLast().limitReceiveBuffer();
                sockets.getLast().send(range(kind));
            }
            meanwhile.run();
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    private void listSteadily() throws IOException, InterruptedException {
        Callable<Boolean> reader = () -> {
            try (var socket = new RangeSocket(member.endpoint(), 0)) {
                socket.limitRate(STEADY_BYTES_PER_SECOND);
                socket.send(range(Kind.STEADY));
                socket.receive((long) STEADY_KEYS * LARGE_VALUE_BYTES);
                return true;
            }
        };
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var result : threads.invokeAll(Collections.nCopies(options.steadyReaders, reader))) {
                var _ = result.get();
            }
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
    }

    private static void list(String endpoint, RangeRequest request, long minBytes) throws IOException {
        try (var socket = new RangeSocket(endpoint, 0)) {
            socket.send(request);
            socket.receive(minBytes);
        }
    }

    /// Repeats a step for as long as a client pauses.
    private void duringPause(Stopwatch.Step step) throws IOException, InterruptedException {
        long start = System.nanoTime();
        do {
            step.run();
        } while (!stopped.getAsBoolean() && System.nanoTime() - start < MAX_PAUSE.toNanos());
    }

    private void overwriteAndCompact() throws InterruptedException {
        for (int i = 0; i < 5; i++) {
            overwrite(300_000);
            Stopwatch.sleep(0.04);
        }
        compact();
    }

    private void overwrite(int bytes) {
        var _ = kv().put(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("/overwritten"))
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build());
    }

    void compact() {
        try {
            Pauses.compact(connections.channel(0));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) { // another load has compacted further
                throw e;
            }
        }
    }

    private void deleteWatchedKeys() throws IOException, InterruptedException {
        var events = new Responses<WatchResponse>(response -> {
            if (response.getCanceled()) {
                throw new IllegalStateException("the watch of the deleted keys was cancelled");
            }
            return response.getCreated() ? 1 : response.getEventsCount();
        });
        var range = range(Kind.WATCH);
        var create = WatchCreateRequest.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd());
        var stream = WatchGrpc.newStub(connections.channel(1)).watch(events);
        try {
            stream.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
            events.await(1);
            delete(Kind.WATCH);
            overwrite(1);
            compact();
            events.await(options.watchKeys);
        } finally {
            stream.onError(Status.CANCELLED.asException());
        }
    }

    private void delete(Kind kind) throws IOException, InterruptedException {
        var range = range(kind);
        awaitDeleted(kind, () -> {
            var _ = kv().deleteRange(DeleteRangeRequest.newBuilder()
                    .setKey(range.getKey())
                    .setRangeEnd(range.getRangeEnd())
                    .build());
        });
    }

    /// A deletion can outlast the request timeout, and the reads that follow it then time out too.
    private void awaitDeleted(Kind kind, Stopwatch.Step deletion) throws IOException, InterruptedException {
        boolean isApplied = finishesInTime(deletion);
        long start = System.nanoTime();
        while (!isApplied) {
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw new IllegalStateException("the deletion is not applied");
            }
            isApplied = finishesInTime(() -> {
                if (count(kind) > 0) {
                    throw new IOException("the deletion was dropped");
                }
            });
        }
    }

    /// Returns false if the server's request timeout ended the step.
    private static boolean finishesInTime(Stopwatch.Step step) throws IOException, InterruptedException {
        try {
            step.run();
            return true;
        } catch (StatusRuntimeException e) {
            var text = String.valueOf(e.getStatus().getDescription());
            if (!text.startsWith(Refusal.TIMED_OUT.text()) && !text.equals("context deadline exceeded")) {
                throw e;
            }
            return false;
        }
    }

    private void startProxy() throws IOException {
        try (var port = LoopbackPorts.reserve()) {
            proxyAddress = "127.0.0.1:" + port.getLocalPort();
        }
        var program = member.program()
                .withFlags(
                        "grpc-proxy",
                        "start",
                        "--endpoints=" + member.endpoint(),
                        "--listen-addr=" + proxyAddress,
                        "--advertise-client-url=" + proxyAddress);
        var builder = new ProcessBuilder(program.command())
                .redirectErrorStream(true)
                .redirectOutput(member.log().resolveSibling("proxy.log").toFile());
        builder.environment().putAll(program.environment());
        proxy = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(proxy::destroyForcibly));
        Await.await("the proxy serves a list", Cluster.WAIT_TIMEOUT, () -> {
            list(proxyAddress, range(Kind.PROXY), 1);
            return true;
        });
    }

    private void fill(Kind kind, int keys, int valueBytes, long leaseId) {
        if (leaseId == 0 && count(kind) == keys) {
            return;
        }
        var value = ByteString.copyFrom(new byte[valueBytes]);
        String prefix = "/" + kind + "/registry/objects/";
        IntFunction<PutRequest> put = index -> PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix + HexFormat.of().toHexDigits(index)))
                .setValue(value)
                .setLease(leaseId)
                .build();
        new Fill(put, keys, connections.channel(0)).run(valueBytes == SMALL_VALUE_BYTES ? FILL_WRITERS : 1, _ -> {});
    }

    private long count(Kind kind) {
        return kv().range(range(kind).toBuilder().setCountOnly(true).build()).getCount();
    }

    private static RangeRequest range(Kind kind) {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("/" + kind + "/"))
                .setRangeEnd(ByteString.copyFromUtf8("/" + kind + "0"))
                .setKeysOnly(kind == Kind.SCANS)
                .build();
    }

    private KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(connections.channel(0)).withDeadlineAfter(TIMEOUT);
    }

    private LeaseGrpc.LeaseBlockingStub leases() {
        return LeaseGrpc.newBlockingStub(connections.channel(0)).withDeadlineAfter(TIMEOUT);
    }

    @Override
    public void close() {
        connections.close();
        if (proxy != null) {
            var _ = proxy.destroyForcibly().onExit().join();
        }
    }
}
