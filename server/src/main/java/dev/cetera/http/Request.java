package dev.cetera.http;

import com.google.protobuf.ByteString;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request to an HTTP endpoint. Not modified after construction.
///
/// @param path the path, without the query
/// @param query the query, without the question mark; may be empty
/// @param remoteAddress the other end of the connection, or null if it is unknown
public record Request(
        String method,
        String path,
        String query,
        HttpHeaders headers,
        ByteString body,
        @Nullable SocketAddress remoteAddress) {
    /// The headers that HTTP proxies add, among them the v2 proxies of Cetera and etcd.
    private static final List<String> PROXY_HEADERS = List.of("Forwarded", "Via", "X-Forwarded-For", "X-Real-IP");

    /// Creates a request that has no connection.
    public Request(String method, String path, String query, HttpHeaders headers, ByteString body) {
        this(method, path, query, headers, body, null);
    }

    /// Returns whether the caller uses loopback or a socket file, and is not a proxy for another caller.
    public boolean isLocal() {
        boolean isLocalConnection = remoteAddress instanceof InetSocketAddress remote
                ? remote.getAddress().isLoopbackAddress()
                : remoteAddress instanceof DomainSocketAddress || remoteAddress instanceof UnixDomainSocketAddress;
        return isLocalConnection && !isProxied(headers);
    }

    static boolean isProxied(HttpHeaders headers) {
        return PROXY_HEADERS.stream().anyMatch(headers::contains);
    }

    /// Returns whether the method is GET or HEAD.
    public boolean isRead() {
        return method.equals("GET") || method.equals("HEAD");
    }

    /// Returns all values of a query parameter, or none if the query is malformed.
    public List<String> parameters(String name) {
        try {
            return new QueryStringDecoder(query, false).parameters().getOrDefault(name, List.of());
        } catch (IllegalArgumentException e) {
            return List.of();
        }
    }
}
