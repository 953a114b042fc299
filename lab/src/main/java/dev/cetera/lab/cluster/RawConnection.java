package dev.cetera.lab.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.mvccpb.KeyValue;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// A connection to a member without a client library, for tests that send many requests or leave responses unread.
///
/// Thread-safe, as channels are.
public final class RawConnection implements AutoCloseable {
    /// The smallest key. As a range end, it means that the range is unbounded.
    public static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});

    private static final ByteString NEXT_KEY_SUFFIX = FIRST_KEY;
    private static final int MAX_IN_FLIGHT = 512;
    private static final int PAGE_SIZE = 5000;

    private final Member member;
    private final ManagedChannel channel;

    /// The process of the member to which the channel may be connected.
    @GuardedBy("this")
    private long pid;

    private volatile @Nullable Function<Duration, String> maintenanceLogin;

    public RawConnection(Member member) {
        this.member = member;
        this.pid = member.lastPid();
        URI endpoint = URI.create(member.endpoint());
        ClusterTls clusterTls = member.tls();
        var builder = NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort())
                .maxInboundMessageSize(256 << 20);
        this.channel = (clusterTls == null ? builder.usePlaintext() : builder.sslContext(clusterTls.forGrpc())).build();
    }

    /// Returns the channel. After a restart of the member it uses a new connection, because gRPC's event loops may not
    /// have noticed the end of the old one: all tests share them.
    public synchronized ManagedChannel channel() {
        if (pid != member.lastPid()) {
            pid = member.lastPid();
            channel.enterIdle();
        }
        return channel;
    }

    /// Returns a stub whose calls must complete within `deadline` from now. A failed connection is retried
    /// immediately, without backoff.
    public KVGrpc.KVBlockingStub kv(Duration deadline) {
        return KVGrpc.newBlockingStub(channelWithoutBackoff()).withDeadlineAfter(deadline);
    }

    /// Makes [#maintenance] log in at `voter` for each stub, so that the lifetime of tokens does not matter.
    public void setMaintenanceUser(RawConnection voter, String user, String password) {
        var request = AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
        maintenanceLogin = deadline -> AuthGrpc.newBlockingStub(voter.channel())
                .withDeadlineAfter(deadline)
                .authenticate(request)
                .getToken();
    }

    public MaintenanceGrpc.MaintenanceBlockingStub maintenance(Duration deadline) {
        var stub = MaintenanceGrpc.newBlockingStub(channelWithoutBackoff()).withDeadlineAfter(deadline);
        var login = maintenanceLogin;
        if (login == null) {
            return stub;
        }
        var headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), login.apply(deadline));
        return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    public ClusterGrpc.ClusterBlockingStub cluster(Duration deadline) {
        return ClusterGrpc.newBlockingStub(channelWithoutBackoff()).withDeadlineAfter(deadline);
    }

    public LeaseGrpc.LeaseBlockingStub lease(Duration deadline) {
        return LeaseGrpc.newBlockingStub(channelWithoutBackoff()).withDeadlineAfter(deadline);
    }

    public WatchGrpc.WatchStub watch() {
        return WatchGrpc.newStub(channelWithoutBackoff());
    }

    private ManagedChannel channelWithoutBackoff() {
        channel().resetConnectBackoff();
        return channel;
    }

    /// Passes every key of a large range to `consumer`, in key order. The range is read in pages, each within
    /// `deadline`. Unless the request sets a revision, the pages may come from different revisions.
    public void scan(RangeRequest request, Duration deadline, Consumer<KeyValue> consumer) {
        ByteString startKey = request.getKey();
        RangeResponse page;
        do {
            page = kv(deadline)
                    .range(request.toBuilder()
                            .setKey(startKey)
                            .setLimit(PAGE_SIZE)
                            .build());
            for (KeyValue keyValue : page.getKvsList()) {
                consumer.accept(keyValue);
                startKey = keyValue.getKey().concat(NEXT_KEY_SUFFIX);
            }
        } while (page.getMore());
    }

    /// Sends `count` puts concurrently and returns when all are acknowledged.
    public void putAll(long count, LongFunction<PutRequest> request) throws InterruptedException {
        var kv = KVGrpc.newStub(channel());
        var permits = new Semaphore(MAX_IN_FLIGHT);
        var failure = new AtomicReference<@Nullable Throwable>();
        for (long i = 0; i < count && failure.get() == null; i++) {
            permits.acquire();
            kv.put(request.apply(i), new StreamObserver<>() {
                @Override
                public void onNext(PutResponse response) {
                    // Only completion matters.
                }

                @Override
                public void onError(Throwable error) {
                    failure.compareAndSet(null, error);
                    permits.release();
                }

                @Override
                public void onCompleted() {
                    permits.release();
                }
            });
        }
        permits.acquire(MAX_IN_FLIGHT);
        Throwable error = failure.get();
        if (error != null) {
            throw new AssertionError("a put failed: " + Status.fromThrowable(error), error);
        }
    }

    /// Returns the HashKV response for the current revision, which covers the retained history.
    public HashKVResponse hash() {
        return MaintenanceGrpc.newBlockingStub(channel()).hashKV(HashKVRequest.getDefaultInstance());
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
