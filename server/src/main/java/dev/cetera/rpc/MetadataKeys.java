package dev.cetera.rpc;

import io.grpc.Metadata;
import java.util.List;

/// The metadata keys that the services read. A transport may drop all other metadata.
public final class MetadataKeys {
    /// Set to `true` by a client whose call should fail if the member has no leader.
    public static final Metadata.Key<String> HAS_LEADER = key("hasleader");

    public static final Metadata.Key<String> CLIENT_VERSION = key("client-api-version");

    public static final Metadata.Key<String> TOKEN = key("token");

    /// An alternative key for the token.
    public static final Metadata.Key<String> AUTHORIZATION = key("authorization");

    /// Marks a call from a gateway. The certificate of such a call is the gateway's, and must not identify a user.
    public static final Metadata.Key<String> GATEWAY = key("grpcgateway-accept");

    /// The caller's W3C trace context.
    public static final Metadata.Key<String> TRACE_PARENT = key("traceparent");

    public static final Metadata.Key<String> TRACE_STATE = key("tracestate");

    public static final Metadata.Key<String> USER_AGENT = key("user-agent");

    /// Set by a client that repeats its call at another member if this one redirects it.
    public static final Metadata.Key<String> FAILOVER = key("cetera-failover");

    /// The call's timeout in nanoseconds. The transport handles it, so it is not in [#ALL].
    public static final Metadata.Key<Long> TIMEOUT = Metadata.Key.of("grpc-timeout", new GrpcTimeout());

    /// The keys that describe the client's library, and not its request.
    public static final List<Metadata.Key<String>> LIBRARY = List.of(CLIENT_VERSION, USER_AGENT, FAILOVER);

    public static final List<Metadata.Key<String>> ALL = List.of(
            HAS_LEADER, CLIENT_VERSION, TOKEN, AUTHORIZATION, GATEWAY, TRACE_PARENT, TRACE_STATE, USER_AGENT, FAILOVER);

    private MetadataKeys() {}

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
