package dev.cetera.training;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.KVGrpc.KVBlockingStub;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Sends gRPC load to the members for a few seconds during the AOT training run, so that the JVM records the profiles
/// that
/// later guide compilation. It runs in a separate process, because otherwise the client's paths through the same
/// libraries would be recorded too.
final class TrainingLoad {
    private static final long DURATION_NANOS = TimeUnit.SECONDS.toNanos(6);
    private static final int CLIENTS = 50;
    private static final int KEYS = 1_000;
    private static final int LIST_KEYS = 50;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

    private TrainingLoad() {}

    /// Runs the load.
    ///
    /// @param args the certificate directory, an address without TLS, and addresses with mutual TLS
    static void main(String[] args) throws InterruptedException, ExecutionException, IOException {
        var directory = Path.of(args[0]);
        var secure = List.of(args).subList(2, args.length);
        var channels = new ArrayList<ManagedChannel>();
        for (var address : secure) {
            channels.add(NettyChannelBuilder.forTarget(args[1]).usePlaintext().build());
            channels.add(connect(address, directory, TrainingCertificates.EC));
        }
        for (var channel : channels) {
            exercise(KVGrpc.newBlockingStub(channel).withWaitForReady(), new SplittableRandom());
        }
        long end = System.nanoTime() + DURATION_NANOS;
        watch(channels.getFirst());
        watch(channels.getLast());
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var clients = new ArrayList<Future<?>>();
            for (int i = 0; i < CLIENTS; i++) {
                var kv = KVGrpc.newBlockingStub(channels.get(i % channels.size()));
                var random = new SplittableRandom(i);
                clients.add(threads.submit(() -> {
                    while (System.nanoTime() - end < 0) {
                        exercise(kv, random);
                    }
                }));
            }
            while (System.nanoTime() - end < 0) {
                handshake(secure, directory);
            }
            for (Future<?> client : clients) {
                client.get();
            }
        }
        channels.forEach(ManagedChannel::shutdownNow);
    }

    /// Opens a TLS channel. Each channel has a new TLS context, so that its handshake cannot resume a session.
    private static ManagedChannel connect(String address, Path directory, TrainingCertificates type)
            throws IOException {
        var credentials = TlsChannelCredentials.newBuilder()
                .trustManager(TrainingCertificates.authorities(directory).toFile())
                .keyManager(
                        type.certificate(directory).toFile(),
                        type.key(directory).toFile());
        return NettyChannelBuilder.forTarget(address, credentials.build()).build();
    }

    private static void handshake(List<String> addresses, Path directory) throws IOException {
        for (var address : addresses.subList(0, 2)) {
            for (var type : TrainingCertificates.values()) {
                var channel = connect(address, directory, type);
                KVGrpc.newBlockingStub(channel)
                        .range(RangeRequest.newBuilder().setKey(key(0)).build());
                channel.shutdownNow();
            }
        }
    }

    private static void exercise(KVBlockingStub kv, SplittableRandom random) {
        var key = key(random.nextInt(KEYS));
        var put = PutRequest.newBuilder().setKey(key).setValue(VALUE).build();
        var range = RangeRequest.newBuilder().setKey(key);
        kv.put(put);
        kv.range(range.build());
        kv.range(range.setSerializable(true).build());
        int first = random.nextInt(KEYS - LIST_KEYS);
        kv.range(RangeRequest.newBuilder()
                .setKey(key(first))
                .setRangeEnd(key(first + LIST_KEYS))
                .build());
        kv.txn(TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setResult(Compare.CompareResult.GREATER))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .build());
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("key/" + (KEYS + number));
    }

    private static void watch(ManagedChannel channel) {
        var observer = new StreamObserver<WatchResponse>() {
            @Override
            public void onNext(WatchResponse value) {
                // The events only need to be sent; their contents are ignored.
            }

            @Override
            public void onError(Throwable why) {
                // Expected when the channels are shut down.
            }

            @Override
            public void onCompleted() {
                // The member never completes a watch.
            }
        };
        var watching = WatchGrpc.newStub(channel).watch(observer);
        for (int i = 0; i < KEYS; i += 10) {
            watching.onNext(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key(i)))
                    .build());
        }
    }
}
