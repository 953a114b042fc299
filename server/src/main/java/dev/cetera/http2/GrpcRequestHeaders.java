package dev.cetera.http2;

import dev.cetera.rpc.GrpcTimeout;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.rpc.MethodTraits;
import io.grpc.Metadata;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The relevant request headers of a [DirectCall], as specified by the gRPC project's "gRPC over HTTP2". Only the
/// common headers are supported; a call with others falls back to grpc-java. Nothing else is retained, because a few
/// compressed bytes can expand to megabytes. Immutable.
///
/// @param method the full method name
/// @param timeoutNanos the client's timeout, or [#NO_TIMEOUT]
/// @param metadataValues the metadata values in the order of [MetadataKeys#ALL]; the first value if a name is repeated
record GrpcRequestHeaders(
        String method, long timeoutNanos, @Nullable CharSequence[] metadataValues) {
    /// The timeout of a call without a deadline.
    static final long NO_TIMEOUT = Long.MAX_VALUE;

    static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString GRPC_PROTO = AsciiString.cached("application/grpc+proto");
    private static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");
    private static final AsciiString TIMEOUT = AsciiString.cached("grpc-timeout");

    /// A longer timeout is treated as none. In milliseconds, this value fits into the eight digits that gRPC allows.
    private static final long MAX_TIMEOUT_NANOS = TimeUnit.DAYS.toNanos(1);

    /// The full names of the frequently called methods, by path.
    private static final Map<AsciiString, String> METHODS = MethodTraits.methodsWith(MethodTraits.Trait.DIRECT)
            .collect(Collectors.toUnmodifiableMap(name -> AsciiString.cached("/" + name), name -> name));

    /// The names of the retained metadata, in the order of [MetadataKeys#ALL].
    private static final AsciiString[] RETAINED_NAMES =
            MetadataKeys.ALL.stream().map(key -> AsciiString.cached(key.name())).toArray(AsciiString[]::new);

    /// Returns the retained headers, or null if grpc-java must handle the call.
    static @Nullable GrpcRequestHeaders of(Http2Headers request) {
        var method = request.path() instanceof AsciiString path ? METHODS.get(path) : null;
        if (method == null || !isSupported(request)) {
            return null;
        }
        long timeoutNanos = parseTimeout(request.get(TIMEOUT));
        if (timeoutNanos == GrpcTimeout.INVALID) {
            return null;
        }
        var metadataValues = new @Nullable CharSequence[RETAINED_NAMES.length];
        for (int i = 0; i < metadataValues.length; i++) {
            metadataValues[i] = request.get(RETAINED_NAMES[i]);
        }
        return new GrpcRequestHeaders(method, timeoutNanos, metadataValues);
    }

    /// Returns the timeout of any call, or [#NO_TIMEOUT] if it is absent or invalid.
    static long timeoutNanos(Http2Headers request) {
        long nanos = parseTimeout(request.get(TIMEOUT));
        return nanos == GrpcTimeout.INVALID ? NO_TIMEOUT : nanos;
    }

    private static boolean isSupported(Http2Headers request) {
        var type = request.get(HttpHeaderNames.CONTENT_TYPE);
        var encoding = request.get(ENCODING);
        return (GRPC.contentEquals(type) || GRPC_PROTO.contentEquals(type))
                && HttpMethod.POST.asciiName().contentEquals(request.method())
                && (encoding == null || HttpHeaderValues.IDENTITY.contentEquals(encoding))
                && request.authority() != null
                && !request.contains(HttpHeaderNames.CONNECTION);
    }

    private static long parseTimeout(@Nullable CharSequence text) {
        long nanos = text == null ? NO_TIMEOUT : GrpcTimeout.parse(text);
        return nanos > MAX_TIMEOUT_NANOS ? NO_TIMEOUT : nanos;
    }

    /// Returns the metadata to pass to the service.
    Metadata metadata() {
        var metadata = new Metadata();
        for (int i = 0; i < metadataValues.length; i++) {
            var value = metadataValues[i];
            if (value != null) {
                metadata.put(MetadataKeys.ALL.get(i), value.toString());
            }
        }
        if (timeoutNanos != NO_TIMEOUT) {
            metadata.put(MetadataKeys.TIMEOUT, timeoutNanos);
        }
        return metadata;
    }

    /// Rebuilds the HTTP/2 headers for a call that falls back to grpc-java.
    ///
    /// @param remainingNanos the time until the deadline, if the call has one
    Http2Headers toHttp2Headers(long remainingNanos) {
        var request = new DefaultHttp2Headers(false)
                .method(HttpMethod.POST.asciiName())
                .path(new AsciiString("/" + method))
                .add(HttpHeaderNames.CONTENT_TYPE, GRPC)
                .add(HttpHeaderNames.TE, HttpHeaderValues.TRAILERS);
        if (timeoutNanos != NO_TIMEOUT) {
            long millis = Math.ceilDiv(Math.max(0, remainingNanos), TimeUnit.MILLISECONDS.toNanos(1));
            request.add(TIMEOUT, new AsciiString(millis + "m"));
        }
        for (int i = 0; i < metadataValues.length; i++) {
            var value = metadataValues[i];
            if (value != null) {
                request.add(RETAINED_NAMES[i], value);
            }
        }
        return request;
    }
}
