package dev.cetera.http;

import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.rpc.Heeded;
import io.grpc.InternalMetadata;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The headers of a [DirectCall], both ways, by "gRPC over HTTP2" of the gRPC project. Only the usual ones are
/// understood: a call with others is left to gRPC, which knows what to say to them.
final class DirectHeaders {
    /// Of a call that may take as long as it likes.
    static final long NO_TIMEOUT = Long.MAX_VALUE;

    /// Of a call whose time can't be read.
    static final long ODD_TIMEOUT = -1;

    private static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString GRPC_PROTO = AsciiString.cached("application/grpc+proto");
    private static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");
    private static final AsciiString TIMEOUT = AsciiString.cached("grpc-timeout");
    private static final int MOST_TIMEOUT_DIGITS = 8;

    /// Beyond this a time is none; nanoseconds from now stay far from overflowing.
    private static final long MOST_TIMEOUT_NANOS = TimeUnit.DAYS.toNanos(365);

    /// What an answer begins with.
    static final Http2Headers BEGINNING = ReadOnlyHttp2Headers.serverHeaders(
            false, HttpResponseStatus.OK.codeAsText(), HttpHeaderNames.CONTENT_TYPE, GRPC);

    /// What a good one ends with.
    static final Http2Headers GOOD_END = ReadOnlyHttp2Headers.trailers(
            false,
            AsciiString.cached("grpc-status"),
            AsciiString.cached("0"),
            AsciiString.cached("grpc-message"),
            AsciiString.EMPTY_STRING);

    /// Names of the methods that are called all the time, by their paths.
    private static final Map<AsciiString, String> METHODS = Stream.of(
                    KVGrpc.getServiceDescriptor(), LeaseGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .filter(method -> method.getType() == MethodDescriptor.MethodType.UNARY)
            .map(MethodDescriptor::getFullMethodName)
            .collect(Collectors.toUnmodifiableMap(name -> AsciiString.cached("/" + name), name -> name));

    /// In the order of [Heeded#ALL].
    private static final AsciiString[] HEEDED =
            Heeded.ALL.stream().map(key -> AsciiString.cached(key.name())).toArray(AsciiString[]::new);

    private DirectHeaders() {}

    /// The full name of the method that is called; null when the call is for gRPC.
    static @Nullable String method(Http2Headers request) {
        var name = request.path() instanceof AsciiString path ? METHODS.get(path) : null;
        if (name == null) {
            return null;
        }
        var type = request.get(HttpHeaderNames.CONTENT_TYPE);
        var encoding = request.get(ENCODING);
        boolean usual = (GRPC.contentEquals(type) || GRPC_PROTO.contentEquals(type))
                && HttpMethod.POST.asciiName().contentEquals(request.method())
                && (encoding == null || HttpHeaderValues.IDENTITY.contentEquals(encoding))
                && request.authority() != null
                && !request.contains(HttpHeaderNames.CONNECTION);
        return usual ? name : null;
    }

    /// How long the client waits; or [#NO_TIMEOUT], or [#ODD_TIMEOUT].
    static long timeoutNanos(Http2Headers request) {
        var text = request.get(TIMEOUT);
        if (text == null) {
            return NO_TIMEOUT;
        }
        int digits = text.length() - 1;
        if (digits < 1 || digits > MOST_TIMEOUT_DIGITS) {
            return ODD_TIMEOUT;
        }
        long number = 0;
        for (int i = 0; i < digits; i++) {
            int digit = text.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return ODD_TIMEOUT;
            }
            number = number * 10 + digit;
        }
        long nanos = switch (text.charAt(digits)) {
            case 'n' -> number;
            case 'u' -> TimeUnit.MICROSECONDS.toNanos(number);
            case 'm' -> TimeUnit.MILLISECONDS.toNanos(number);
            case 'S' -> TimeUnit.SECONDS.toNanos(number);
            case 'M' -> TimeUnit.MINUTES.toNanos(number);
            case 'H' -> TimeUnit.HOURS.toNanos(number);
            default -> ODD_TIMEOUT;
        };
        return nanos > MOST_TIMEOUT_NANOS ? NO_TIMEOUT : nanos;
    }

    /// What the services look at; of a name that comes twice, the first.
    static Metadata metadata(Http2Headers request) {
        var metadata = new Metadata();
        for (int i = 0; i < HEEDED.length; i++) {
            var value = request.get(HEEDED[i]);
            if (value != null) {
                metadata.put(Heeded.ALL.get(i), value.toString());
            }
        }
        return metadata;
    }

    /// What ends an answer that has begun.
    static Http2Headers end(Status status) {
        return status.isOk() ? GOOD_END : with(new DefaultHttp2Headers(false), status);
    }

    /// All of an answer that has no message.
    static Http2Headers only(Status status) {
        return with(new DefaultHttp2Headers(false).add(BEGINNING), status);
    }

    private static Http2Headers with(Http2Headers headers, Status status) {
        var told = new Metadata();
        told.put(InternalStatus.CODE_KEY, status);
        if (status.getDescription() != null) {
            told.put(InternalStatus.MESSAGE_KEY, status.getDescription());
        }
        byte[][] escaped = InternalMetadata.serialize(told);
        for (int i = 0; i < escaped.length; i += 2) {
            headers.add(new AsciiString(escaped[i], false), new AsciiString(escaped[i + 1], false));
        }
        return headers;
    }
}
