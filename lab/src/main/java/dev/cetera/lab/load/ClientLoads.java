package dev.cetera.lab.load;

import static dev.cetera.lab.load.CapacityRun.key;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.lab.cluster.Cluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The loads of [Capacity] that stand for many clients. Confined to one thread.
final class ClientLoads {
    private static final int GRANTS_IN_FLIGHT = 1000;
    private static final long TTL_SECONDS = 86_400;
    private static final int WATCHERS_PER_STREAM = 1000;

    /// The large range has this many keys of [#VALUE_BYTES] each.
    private static final int RANGE_KEYS = 10_000;

    private static final int VALUE_BYTES = 1000;

    private final CapacityRun run;

    ClientLoads(CapacityRun run) {
        this.run = run;
    }

    void grantLeases(int count) {
        var grantResponses = new Responses<LeaseGrantResponse>(_ -> {
            run.incrementSize();
            return 1;
        });
        var grant = LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
        for (int i = 0; i < count; i++) {
            grantResponses.await(i < GRANTS_IN_FLIGHT ? 0 : 1);
            LeaseGrpc.newStub(run.channel(0)).leaseGrant(grant, grantResponses);
        }
        grantResponses.await(Math.min(count, GRANTS_IN_FLIGHT));
    }

    /// Creates the watchers, and requires an event for the first and the last.
    void openWatchers(int count) {
        var responses = new Responses<WatchResponse>(response -> {
            if (response.getCanceled()) {
                throw new IllegalStateException(response.getCancelReason());
            }
            if (response.getCreated()) {
                run.incrementSize();
            }
            return 1;
        });
        for (int firstIndex = 0; firstIndex < count; firstIndex += WATCHERS_PER_STREAM) {
            var stream = WatchGrpc.newStub(run.channel(firstIndex / WATCHERS_PER_STREAM))
                    .watch(responses);
            int size = Math.min(WATCHERS_PER_STREAM, count - firstIndex);
            for (int i = 0; i < size; i++) {
                var create = WatchCreateRequest.newBuilder().setKey(key(firstIndex + i));
                stream.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
            }
            responses.await(size);
        }
        for (int index : List.of(0, count - 1)) {
            var _ = KVGrpc.newBlockingStub(run.channel(0))
                    .withDeadlineAfter(Cluster.WAIT_TIMEOUT)
                    .put(PutRequest.newBuilder().setKey(key(index)).build());
            responses.await(1);
        }
    }

    void openConnections(int count) throws IOException {
        var read = RangeRequest.newBuilder().setKey(key(0)).setSerializable(true);
        var sockets = new ArrayList<RangeSocket>();
        try {
            for (int i = 0; i < count; i++) {
                sockets.add(new RangeSocket(run.endpoint(), i));
                sockets.getLast().send(read.build());
                sockets.getLast().receive(1);
                run.incrementSize();
            }
            sockets.getFirst().send(read.build()); // the oldest is still open
            sockets.getFirst().receive(1);
        } finally {
            close(sockets);
        }
    }

    /// Sends all requests, each on its own connection, and then reads all responses at once.
    void sendReads(int count) throws IOException {
        var value = ByteString.copyFrom(new byte[VALUE_BYTES]);
        run.fill(
                RANGE_KEYS,
                index -> PutRequest.newBuilder()
                        .setKey(key(index))
                        .setValue(value)
                        .build());
        var read = RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(RANGE_KEYS));
        var sockets = new ArrayList<RangeSocket>();
        try {
            for (int i = 0; i < count; i++) {
                sockets.add(new RangeSocket(run.endpoint(), i));
            }
            for (var socket : sockets) {
                socket.send(read.build());
            }
            sockets.stream()
                    .map(socket -> CompletableFuture.runAsync(() -> receiveRange(socket), Thread::startVirtualThread))
                    .toList()
                    .forEach(CompletableFuture::join);
        } finally {
            close(sockets);
        }
    }

    private static void receiveRange(RangeSocket socket) {
        try {
            socket.receive(RANGE_KEYS * VALUE_BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void close(List<RangeSocket> sockets) throws IOException {
        for (var socket : sockets) {
            socket.close();
        }
    }
}
