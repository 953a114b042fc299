package dev.cetera.training;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.api.etcdserverpb.WatchCancelRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchProgressRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.net.EventLoops;
import dev.cetera.training.FrameReader.Call;
import io.grpc.MethodDescriptor;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Sends one cluster the common requests of etcd's Go client and of kube-apiserver, in cycles of about 800. A cycle
/// has bursts of every size from one request to hundreds, because a member handles small and large batches on different
/// paths. It overwrites keys and compacts, so it must never reach a cluster that is in use.
///
/// Confined to one thread.
final class Workload implements AutoCloseable {
    private static final int[] BURSTS = {1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, 4, 4, 8, 16, 32, 64, 128, 256, 256};
    private static final int SEQUENTIAL_CALLS = 800;
    private static final long LEASE_SECONDS = 60;
    private static final int KEY_WATCHERS = 4;

    /// Some calls fail while the leader changes. If more than one in this many does, the load is not the intended one.
    private static final int CALLS_PER_FAILURE = 4;

    private final EventLoops loops;
    private final List<Connection> connections = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom(0);
    private int cycles;
    private long calls;
    private long failures;

    /// Creates a workload without connections.
    Workload(EventLoops loops) {
        this.loops = loops;
    }

    /// Adds a connection to a local member, with TLS unless `tls` is null.
    void connect(SocketAddress address, @Nullable SslContext tls) throws IOException, InterruptedException {
        connections.add(Connection.open(loops, address, tls));
    }

    /// Reads one key on each connection.
    void get() throws IOException, InterruptedException {
        for (var connection : connections) {
            call(connection, KVGrpc.getRangeMethod(), Requests.get(randomNumber(), false));
        }
    }

    /// Runs one cycle.
    ///
    /// @throws IOException if a connection fails, or many calls do
    void cycle() throws IOException, InterruptedException {
        cycleAround(lease -> {
            for (int size : BURSTS) {
                burst(size, lease);
            }
        });
    }

    /// Runs a cycle whose requests are kube-apiserver's, one at a time. The code that runs once for a whole burst,
    /// such as a flush or a WAL write, then runs as often as under a light load.
    void sequentialCycle() throws IOException, InterruptedException {
        cycleAround(lease -> {
            for (int i = 0; i < SEQUENTIAL_CALLS; i++) {
                var connection = connections.get(i % connections.size());
                switch (i % 8) {
                    case 0, 4 -> call(connection, KVGrpc.getRangeMethod(), Requests.get(randomNumber(), false));
                    case 7 -> call(connection, KVGrpc.getTxnMethod(), Requests.deleteObject(randomNumber()));
                    default -> call(connection, KVGrpc.getTxnMethod(), Requests.update(randomNumber(), lease));
                }
            }
        });
    }

    /// The frequent requests of a cycle.
    @FunctionalInterface
    private interface Traffic {
        void send(long lease) throws IOException, InterruptedException;
    }

    private void cycleAround(Traffic traffic) throws IOException, InterruptedException {
        var connection = connections.get(cycles++ % connections.size());
        long lease = grantLease(connection);
        var keepAlive = connection.start(
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        long revision = list(connection);
        var watch = watch(connection, revision);
        traffic.send(lease);
        connection.send(
                keepAlive, LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        connection.send(
                watch,
                WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build());
        connection.send(watch, Requests.watchObjects(revision));
        sendRareRequests(connection, lease, revision);
        connection.send(
                watch,
                WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.getDefaultInstance())
                        .build());
        call(connection, KVGrpc.getRangeMethod(), Requests.count());
        await(keepAlive);
        connection.cancel(keepAlive);
        connection.cancel(watch);
        connection.flush();
        if (failures * CALLS_PER_FAILURE > calls) {
            throw new IOException(failures + " of " + calls + " calls failed");
        }
    }

    private long grantLease(Connection connection) throws IOException, InterruptedException {
        var request = LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build();
        return LeaseGrantResponse.parseFrom(call(connection, LeaseGrpc.getLeaseGrantMethod(), request))
                .getID();
    }

    /// Reads pages of the objects at one revision, and returns it.
    private long list(Connection connection) throws IOException, InterruptedException {
        long revision = RangeResponse.parseFrom(call(connection, KVGrpc.getRangeMethod(), Requests.count()))
                .getHeader()
                .getRevision();
        call(connection, KVGrpc.getRangeMethod(), Requests.allObjects());
        call(connection, KVGrpc.getRangeMethod(), Requests.page(0, 0));
        call(connection, KVGrpc.getRangeMethod(), Requests.page(randomNumber(), revision));
        return revision;
    }

    private Call watch(Connection connection, long revision) throws IOException, InterruptedException {
        var watch = connection.start(WatchGrpc.getWatchMethod(), Requests.watchObjects(revision + 1));
        for (int i = 0; i < KEY_WATCHERS; i++) {
            connection.send(watch, Requests.watchKey(randomNumber()));
        }
        connection.flush();
        await(watch);
        return watch;
    }

    private void burst(int size, long lease) throws IOException, InterruptedException {
        var startedCalls = new ArrayList<Call>();
        int first = random.nextInt(connections.size());
        for (int i = 0; i < size; i++) {
            startedCalls.add(start(connections.get((first + i) % connections.size()), lease));
        }
        connections.forEach(Connection::flush);
        for (var call : startedCalls) {
            await(call);
        }
    }

    private Call start(Connection connection, long lease) throws IOException, InterruptedException {
        int percent = random.nextInt(100);
        if (percent < 55) {
            return connection.start(KVGrpc.getPutMethod(), Requests.put(randomNumber()));
        } else if (percent < 82) {
            return connection.start(KVGrpc.getRangeMethod(), Requests.get(randomNumber(), percent < 60));
        } else if (percent < 98) {
            return connection.start(KVGrpc.getTxnMethod(), Requests.update(randomNumber(), lease));
        } else if (percent < 99) {
            return connection.start(KVGrpc.getTxnMethod(), Requests.deleteObject(randomNumber()));
        }
        return connection.start(KVGrpc.getDeleteRangeMethod(), Requests.delete(randomNumber()));
    }

    /// Sends the requests that are rare, but whose first use would be slow.
    private void sendRareRequests(Connection connection, long lease, long revision)
            throws IOException, InterruptedException {
        call(connection, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
        call(connection, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
        call(connection, ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
        call(
                connection,
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(lease).build());
        call(
                connection,
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(lease).build());
        call(
                connection,
                KVGrpc.getCompactMethod(),
                CompactionRequest.newBuilder().setRevision(revision).build());
    }

    private int randomNumber() {
        return random.nextInt(Integer.MAX_VALUE);
    }

    /// Makes a unary call, and returns the start of its response. That is empty if the call failed.
    @CanIgnoreReturnValue
    private <Q extends Message> byte[] call(Connection connection, MethodDescriptor<Q, ?> method, Q request)
            throws IOException, InterruptedException {
        var call = connection.start(method, request);
        connection.flush();
        var data = await(call);
        return Arrays.copyOfRange(data, Math.min(Connection.PREFIX_BYTES, data.length), data.length);
    }

    @CanIgnoreReturnValue
    private byte[] await(Call call) throws IOException, InterruptedException {
        var data = Connection.await(call.firstData());
        calls++;
        failures += data.length == 0 ? 1 : 0;
        return data;
    }

    /// Returns the number of calls that have ended, or have begun to respond.
    long calls() {
        return calls;
    }

    @Override
    public void close() {
        connections.forEach(Connection::close);
    }
}
