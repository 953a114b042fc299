package dev.cetera.peer.client;

import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.endpoint.Ipv6Zones;
import dev.cetera.net.EventLoops;
import dev.cetera.node.spi.PeerException;
import dev.cetera.tls.ClientTls;
import dev.cetera.tls.TlsException;
import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Requests a peer's key-value hash. etcd 3.4.4 and later serve it on an HTTP endpoint, older releases over gRPC on the
/// same address. The protocol that last worked for a URL is tried first; the other is the fallback, because a member
/// can be replaced by a newer release.
///
/// Thread-safe.
final class HashKvClient implements AutoCloseable {
    private static final int MAX_RESPONSE_BYTES = 64 * 1024;

    /// The maximum number of URLs whose protocol is remembered. A cluster has only a few.
    private static final int MAX_CACHED_URLS = 1000;

    private enum Protocol {
        HTTP,
        GRPC;

        Protocol other() {
            return this == HTTP ? GRPC : HTTP;
        }
    }

    private final EventLoops eventLoops;
    private final ClientTls tls;
    private final PeerHttpClient http;
    private final AddressResolver addressResolver;
    private final Map<String, Protocol> protocols = new ConcurrentHashMap<>();
    private final Set<ManagedChannel> channels = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    HashKvClient(EventLoops eventLoops, ClientTls tls, PeerHttpClient http, AddressResolver addressResolver) {
        this.eventLoops = eventLoops;
        this.tls = tls;
        this.http = http;
        this.addressResolver = addressResolver;
    }

    /// Fetches the hash from one peer URL.
    ///
    /// @param clusterId this member's cluster ID, or 0 if it is not known
    /// @param timeoutNanos the timeout of one call
    CompletableFuture<HashKVResponse> fetch(String url, long revision, long clusterId, long timeoutNanos) {
        var preferredProtocol = protocols.getOrDefault(url, Protocol.HTTP);
        return fetchWith(preferredProtocol, url, revision, clusterId, timeoutNanos)
                .exceptionallyCompose(thrown -> {
                    var failure = PeerException.of(thrown);
                    if (!(failure.getCause() instanceof UnsupportedProtocolException)) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    return fetchWith(preferredProtocol.other(), url, revision, clusterId, timeoutNanos);
                });
    }

    private CompletableFuture<HashKVResponse> fetchWith(
            Protocol protocol, String url, long revision, long clusterId, long timeoutNanos) {
        var pending = switch (protocol) {
            case HTTP -> fetchOverHttp(url, revision, clusterId, timeoutNanos);
            case GRPC -> fetchOverGrpc(url, revision, timeoutNanos);
        };
        return pending.whenComplete((_, thrown) -> {
            boolean responded = thrown == null || PeerException.of(thrown).refusal() != null;
            if (responded && (protocols.size() < MAX_CACHED_URLS || protocols.containsKey(url))) {
                protocols.put(url, protocol);
            }
        });
    }

    /// Signals that the peer does not serve the hash over the protocol that was tried.
    private static final class UnsupportedProtocolException extends Exception {
        private static final long serialVersionUID = 1;

        UnsupportedProtocolException(String message) {
            super(message);
        }

        PeerException failure() {
            return new PeerException(String.valueOf(getMessage()), this);
        }
    }

    // HTTP

    private CompletableFuture<HashKVResponse> fetchOverHttp(
            String url, long revision, long clusterId, long timeoutNanos) {
        var body = ByteString.copyFromUtf8(revision == 0 ? "{}" : "{\"revision\":" + revision + "}");
        var call = new PeerHttpClient.Call(
                HttpMethod.GET,
                url,
                "/members/hashkv",
                "application/json",
                body,
                clusterId,
                MAX_RESPONSE_BYTES,
                timeoutNanos);
        return http.execute(call).thenCompose(reply -> {
            try {
                return CompletableFuture.completedFuture(parseResponse(reply));
            } catch (PeerException failure) {
                return CompletableFuture.failedFuture(failure);
            }
        });
    }

    private static HashKVResponse parseResponse(PeerHttpClient.Response reply) throws PeerException {
        var text = reply.text();
        switch (reply.status()) {
            case 200 -> {
                return parseResponse(text);
            }
            case 404 ->
                throw new UnsupportedProtocolException("unknown error: " + HttpPeerClient.bodyExcerpt(reply)).failure();
            case 400 -> {
                for (var error : new Refusal[] {Refusal.COMPACTED, Refusal.FUTURE_REVISION}) {
                    if (text.contains(error.text().substring("etcdserver: ".length()))) {
                        throw new PeerException(error.text(), error);
                    }
                }
            }
            case 412 -> {
                if (text.contains("cluster ID mismatch")) {
                    throw new PeerException("cluster ID mismatch");
                }
            }
            default -> {}
        }
        throw new PeerException("unknown error: " + HttpPeerClient.bodyExcerpt(reply));
    }

    private static HashKVResponse parseResponse(String json) throws PeerException {
        try {
            var object = JsonParser.parseString(json).getAsJsonObject();
            var header = object.getAsJsonObject("header");
            long revision = header == null ? 0 : longOrZero(header.get("revision"));
            return HashKVResponse.newBuilder()
                    .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                    .setHash((int) longOrZero(object.get("hash")))
                    .setCompactRevision(longOrZero(object.get("compact_revision")))
                    .build();
        } catch (JsonParseException
                | IllegalStateException
                | ClassCastException
                | NumberFormatException
                | UnsupportedOperationException e) {
            throw new PeerException("malformed hash response: " + e.getMessage());
        }
    }

    private static long longOrZero(@Nullable JsonElement field) {
        return field == null || field.isJsonNull() ? 0 : Long.parseLong(field.getAsString());
    }

    // gRPC

    /// Resolves the host and tries each address. gRPC rejects host names with an underscore, which Docker Compose
    /// assigns.
    private CompletableFuture<HashKVResponse> fetchOverGrpc(String text, long revision, long timeoutNanos) {
        var url = PeerUrl.parse(text);
        if (url == null) {
            return CompletableFuture.failedFuture(new PeerException("parse " + text + ": invalid URL"));
        }
        if (url.isUnixSocket()) {
            return fetchOverGrpc(url, url.host(), revision, timeoutNanos);
        }
        var lookupFailure = new PeerException("dial tcp: lookup " + url.host() + ": no such host");
        return CompletableFuture.supplyAsync(
                        () -> addresses(url.host()),
                        task -> Thread.ofVirtual().name("resolve-" + url.host()).start(task))
                .thenCompose(hosts -> HttpPeerClient.tryInOrder(
                        hosts, 0, host -> fetchOverGrpc(url, host, revision, timeoutNanos), lookupFailure));
    }

    /// Returns the addresses of a host, or an empty list if the lookup fails.
    private List<String> addresses(String name) {
        try {
            return Arrays.stream(addressResolver.addresses(name))
                    .map(InetAddress::getHostAddress)
                    .toList();
        } catch (UnknownHostException e) {
            return List.of();
        }
    }

    /// Makes one call on a new channel. Channels are not reused, because checks are minutes apart.
    ///
    /// @param host replaces the URL's host
    private CompletableFuture<HashKVResponse> fetchOverGrpc(
            PeerUrl url, String host, long revision, long timeoutNanos) {
        var result = new CompletableFuture<HashKVResponse>();
        if (closed) {
            return CompletableFuture.failedFuture(new PeerException("the member is stopping"));
        }
        ManagedChannel channel;
        try {
            channel = channel(url, host);
        } catch (TlsException e) {
            return CompletableFuture.failedFuture(new PeerException(String.valueOf(e.getMessage())));
        }
        channels.add(channel);
        var _ = result.whenComplete((_, _) -> {
            channels.remove(channel);
            channel.shutdownNow();
        });
        MaintenanceGrpc.newStub(channel)
                .withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS)
                .hashKV(HashKVRequest.newBuilder().setRevision(revision).build(), new StreamObserver<HashKVResponse>() {
                    @Override
                    public void onNext(HashKVResponse response) {
                        result.complete(response);
                    }

                    @Override
                    public void onError(Throwable thrown) {
                        result.completeExceptionally(failure(thrown));
                    }

                    @Override
                    public void onCompleted() {
                        result.completeExceptionally(new PeerException("no answer"));
                    }
                });
        return result;
    }

    private static String authority(String host, PeerUrl url) {
        return NetUtil.toSocketAddressString(Ipv6Zones.withoutZone(host), url.port());
    }

    private ManagedChannel channel(PeerUrl url, String host) throws TlsException {
        var builder = url.isUnixSocket()
                ? NettyChannelBuilder.forAddress(eventLoops.unixAddress(url.address()))
                        .channelType(eventLoops.outgoingUnixChannelType())
                : NettyChannelBuilder.forAddress(Ipv6Zones.withNumericZone(host), url.port())
                        .channelType(eventLoops.outgoingChannelType());
        var source = eventLoops.sourceAddress();
        if (source != null && !url.isUnixSocket()) {
            builder.localSocketPicker(new NettyChannelBuilder.LocalSocketPicker() {
                @Override
                public SocketAddress createSocketAddress(SocketAddress remote, Attributes attributes) {
                    return source;
                }
            });
        }
        if (url.isSecure()) {
            builder.sslContext(tls.forGrpc()).overrideAuthority(authority(tls.serverNameFor(url.host()), url));
        } else {
            builder.usePlaintext().overrideAuthority(authority(url.host(), url));
        }
        return builder.eventLoopGroup(eventLoops.peerLoops())
                .directExecutor()
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .build();
    }

    private static PeerException failure(Throwable thrown) {
        var status = thrown instanceof StatusRuntimeException statusError
                ? statusError.getStatus()
                : Status.fromThrowable(thrown);
        var text = String.valueOf(status.getDescription());
        if (status.getCode() == Code.UNIMPLEMENTED) {
            return new UnsupportedProtocolException(text).failure();
        }
        for (var error : new Refusal[] {Refusal.COMPACTED, Refusal.FUTURE_REVISION}) {
            if (text.equals(error.text())) {
                return new PeerException(text, error);
            }
        }
        return new PeerException(status.getCode() == Code.DEADLINE_EXCEEDED ? "context deadline exceeded" : text);
    }

    @Override
    public void close() {
        closed = true;
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
