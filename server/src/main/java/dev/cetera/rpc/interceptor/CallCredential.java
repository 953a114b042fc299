package dev.cetera.rpc.interceptor;

import dev.cetera.logs.Log;
import dev.cetera.rpc.ClientConnection;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// The credential of a call: a token if present, otherwise the common name of the client certificate, otherwise
/// nothing. Immutable.
///
/// @param token the token, or null
/// @param name the common name, or null
public record CallCredential(
        @Nullable String token, @Nullable String name) {
    static final CallCredential NONE = new CallCredential(null, null);

    private static final String BEARER = "Bearer ";
    private static final Log LOG = Log.of("auth");

    static CallCredential of(ServerCall<?, ?> call, Metadata headers, CertificateAuth certificateAuth) {
        var token = tokenOf(headers);
        if (token != null) {
            return new CallCredential(token, null);
        }
        if (certificateAuth == CertificateAuth.IGNORE) {
            return NONE;
        }
        var session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        var name = session == null ? null : commonName(session);
        if (name != null && headers.containsKey(MetadataKeys.GATEWAY)) {
            LOG.warning("ignoring common name in gRPC-gateway proxy request " + name);
            name = null;
        }
        return name == null ? NONE : new CallCredential(null, name);
    }

    /// Returns the token in a call's metadata without the prefix `Bearer`, or null.
    public static @Nullable String tokenOf(Metadata headers) {
        var token = firstValue(headers, MetadataKeys.TOKEN);
        token = token == null ? firstValue(headers, MetadataKeys.AUTHORIZATION) : token;
        return token != null && token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
    }

    private static @Nullable String firstValue(Metadata headers, Metadata.Key<String> key) {
        var values = headers.getAll(key);
        return values == null ? null : values.iterator().next();
    }

    private static @Nullable String commonName(SSLSession session) {
        var name = ClientConnection.commonName(session);
        return name.isEmpty() ? null : name;
    }
}
