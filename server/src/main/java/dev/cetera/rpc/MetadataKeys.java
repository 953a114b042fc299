package dev.cetera.rpc;

import io.grpc.Metadata;
import java.util.List;

/// The metadata keys that the services read. A transport may drop all other metadata.
public final class MetadataKeys {
    /// `true` from a client that wants no answer of a member that knows no leader.
    public static final Metadata.Key<String> HAS_LEADER = key("hasleader");

    public static final Metadata.Key<String> CLIENT_VERSION = key("client-api-version");

    public static final Metadata.Key<String> TOKEN = key("token");

    /// A token by another name.
    public static final Metadata.Key<String> AUTHORIZATION = key("authorization");

    /// A gateway's mark: what comes with it is known by the gateway's certificate, which is nobody's.
    public static final Metadata.Key<String> GATEWAY = key("grpcgateway-accept");

    public static final List<Metadata.Key<String>> ALL =
            List.of(HAS_LEADER, CLIENT_VERSION, TOKEN, AUTHORIZATION, GATEWAY);

    private MetadataKeys() {}

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }
}
