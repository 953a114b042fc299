package dev.cetera.proxy.grpc;

import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.config.CommandLine;
import dev.cetera.net.EventLoops;
import dev.cetera.proxy.grpc.watch.WatchLimits;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/// A gRPC proxy on a free local port, with a cleartext channel to it.
final class RunningProxy implements AutoCloseable {
    static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    /// Small, so that a client that does not read soon holds up its stream.
    private static final int CLIENT_WINDOW_BYTES = 64 << 10;

    private final EventLoops eventLoops = EventLoops.forProxy();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final GrpcProxy proxy;
    private final ManagedChannel channel;

    RunningProxy(InetSocketAddress member, String... flags) throws IOException {
        this(member, WatchLimits.ofHeap(2 << 20), flags);
    }

    RunningProxy(InetSocketAddress member, WatchLimits limits, String... flags) throws IOException {
        var args = new ArrayList<>(List.of("grpc-proxy", "start"));
        args.addAll(List.of(flags));
        var settings = ((CommandLine.Outcome.Proxy) CommandLine.read(args, Map.of())).settings();
        var endpoints = List.of(member.getHostString() + ":" + member.getPort());
        proxy = new GrpcProxy(eventLoops, ANY_PORT, endpoints, settings, limits, failures::add);
        channel = NettyChannelBuilder.forAddress(address())
                .usePlaintext()
                .directExecutor()
                .flowControlWindow(CLIENT_WINDOW_BYTES)
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    InetSocketAddress address() {
        return proxy.address();
    }

    Channel channel() {
        return channel;
    }

    double metric(String name) throws IOException {
        return metric(address(), "/proxy/metrics", name);
    }

    static double metric(InetSocketAddress server, String name) throws IOException {
        return metric(server, "/metrics", name);
    }

    private static double metric(InetSocketAddress server, String path, String name) throws IOException {
        try (var body = URI.create("http://127.0.0.1:" + server.getPort() + path)
                .toURL()
                .openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(name + " "))
                    .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /// Returns the revision of the put.
    static long put(Channel channel, String key, String value) {
        var request = putRequest(bytes(key), bytes(value));
        return KVGrpc.newBlockingStub(channel).put(request).getHeader().getRevision();
    }

    static Channel withToken(Channel channel, String token) {
        var headers = new Metadata();
        headers.put(MetadataKeys.TOKEN, token);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Override
    public void close() {
        channel.shutdownNow();
        proxy.close();
        eventLoops.close();
        assertThat(failures).isEmpty();
    }
}
