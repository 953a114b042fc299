package dev.cetera.proxy.grpc;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import com.google.gson.annotations.SerializedName;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberListResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.client.call.CallSettings;
import dev.cetera.golang.GoJson;
import dev.cetera.logs.Log;
import dev.cetera.proxy.grpc.call.Namespace;
import dev.cetera.proxy.grpc.call.Payload;
import io.grpc.MethodDescriptor;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Lists proxies instead of members, so that clients that synchronize their endpoints keep using the proxies. With a
/// resolver prefix, each proxy keeps the key `PREFIX/ADDRESS` on a lease, in the format of etcd's name resolver, and
/// lists all such keys. Thread-safe.
final class Registration implements AutoCloseable {
    private static final Log LOG = Log.of("proxy/grpcproxy");
    private static final Gson GSON = new Gson();
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final CallSettings CALL_SETTINGS = CallSettings.DEFAULTS.withTimeout(Duration.ofSeconds(5));
    private static final CallSettings SHORT_CALL_SETTINGS = CallSettings.DEFAULTS.withTimeout(Duration.ofSeconds(1));

    private final ResolverLogin login;
    private final Member self;
    private final long ttlSeconds;

    /// The prefix of all registrations, with the namespace; null if proxies do not register.
    private final @Nullable ByteString keyPrefix;

    private volatile @Nullable Thread thread;

    /// The lease ID of the registration, or 0 if there is none.
    private volatile long leaseId;

    /// @param prefix empty if proxies do not register
    Registration(ResolverLogin login, Namespace namespace, String address, String prefix, long ttlSeconds) {
        this.login = login;
        this.ttlSeconds = ttlSeconds;
        this.self =
                Member.newBuilder().setName(hostName()).addClientURLs(address).build();
        this.keyPrefix = prefix.isEmpty() ? null : namespace.prefix().concat(ByteString.copyFromUtf8(prefix + "/"));
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return System.getenv().getOrDefault("HOSTNAME", "");
        }
    }

    /// Registers in the background, and again whenever the lease is lost.
    void start() {
        var registryPrefix = keyPrefix;
        if (registryPrefix != null) {
            thread = Thread.ofVirtual().name("proxy-register").start(() -> keepRegistered(registryPrefix));
        }
    }

    private void keepRegistered(ByteString registryPrefix) {
        boolean registered = false;
        try {
            while (true) {
                var delay = Duration.ofSeconds(ttlSeconds).dividedBy(3);
                try {
                    if (leaseId != 0 && !renew()) {
                        LOG.warning("session expired; possible network partition or server restart");
                        leaseId = 0;
                        registered = false;
                    }
                    if (!registered) {
                        register(registryPrefix);
                        registered = true;
                    }
                } catch (ExecutionException e) {
                    LOG.warning("failed to register " + GoJson.quote(self.getClientURLs(0)) + ": " + e.getCause()
                            + login.loginHint(e));
                    delay = RETRY_DELAY;
                }
                Thread.sleep(delay);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Renews the lease and returns whether it still exists. On the wire, a stream with a single request equals a
    /// unary call.
    private boolean renew() throws ExecutionException, InterruptedException {
        var unaryKeepAlive = LeaseGrpc.getLeaseKeepAliveMethod().toBuilder()
                .setType(MethodDescriptor.MethodType.UNARY)
                .build();
        return login.call(
                                unaryKeepAlive,
                                LeaseKeepAliveRequest.newBuilder()
                                        .setID(leaseId)
                                        .build(),
                                CALL_SETTINGS)
                        .get()
                        .getTTL()
                > 0;
    }

    private void register(ByteString registryPrefix) throws ExecutionException, InterruptedException {
        if (leaseId == 0) {
            var grant = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
            leaseId = login.call(LeaseGrpc.getLeaseGrantMethod(), grant, CALL_SETTINGS)
                    .get()
                    .getID();
        }
        var address = self.getClientURLs(0);
        var metadata = "{\"name\":" + GoJson.quote(self.getName()) + "}";
        var put = PutRequest.newBuilder()
                .setKey(registryPrefix.concat(ByteString.copyFromUtf8(address)))
                .setValue(ByteString.copyFromUtf8("{\"Op\":0,\"Addr\":" + GoJson.quote(address) + ",\"Metadata\":"
                        + GoJson.quote(metadata) + "}"))
                .setLease(leaseId)
                .build();
        var _ = login.call(KVGrpc.getPutMethod(), put, CALL_SETTINGS).get();
        LOG.info("registered " + GoJson.quote(address) + " with " + ttlSeconds + "-second lease");
    }

    /// Returns the registered proxies, or this one if there are none or they cannot be read.
    CompletableFuture<Payload> memberList() {
        if (keyPrefix == null) {
            return CompletableFuture.completedFuture(encode(List.of()));
        }
        var range = RangeRequest.newBuilder()
                .setKey(keyPrefix)
                .setRangeEnd(Namespace.prefixEnd(keyPrefix))
                .setSerializable(true)
                .build();
        return login.call(KVGrpc.getRangeMethod(), range, SHORT_CALL_SETTINGS)
                .handle((response, _) -> encode(response == null ? List.of() : response.getKvsList()));
    }

    private Payload encode(List<KeyValue> registrations) {
        var members = registrations.stream().flatMap(Registration::parseMember).toList();
        return Payload.of(MemberListResponse.newBuilder()
                .addAllMembers(members.isEmpty() ? List.of(self) : members)
                .build()
                .toByteArray());
    }

    /// Parses a registration. Returns an empty stream if the value is not a proxy registration.
    private static Stream<Member> parseMember(KeyValue registration) {
        try {
            var entry = GSON.fromJson(registration.getValue().toStringUtf8(), Entry.class);
            if (entry == null || entry.address() == null) {
                return Stream.empty();
            }
            var metadata = GSON.fromJson(entry.metadata(), Metadata.class);
            var name = metadata == null || metadata.name() == null ? "" : metadata.name();
            return Stream.of(Member.newBuilder()
                    .setName(name)
                    .addClientURLs(entry.address())
                    .build());
        } catch (JsonParseException e) {
            return Stream.empty();
        }
    }

    private record Entry(
            @SerializedName("Addr") @Nullable String address,
            @SerializedName("Metadata") @Nullable String metadata) {}

    private record Metadata(@Nullable String name) {}

    /// Revokes the lease if a member responds in time; otherwise it expires.
    @Override
    public void close() {
        var currentThread = thread;
        if (currentThread != null) {
            currentThread.interrupt();
        }
        if (leaseId != 0) {
            var revoke = LeaseRevokeRequest.newBuilder().setID(leaseId).build();
            var _ = login.call(LeaseGrpc.getLeaseRevokeMethod(), revoke, SHORT_CALL_SETTINGS)
                    .handle((_, _) -> true)
                    .join();
        }
    }
}
