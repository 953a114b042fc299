package dev.cetera.http2;

import io.grpc.InternalMetadata;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;

/// The response headers and trailers of a [DirectCall], as specified by the gRPC project's "gRPC over HTTP2".
final class GrpcResponseHeaders {
    /// The initial headers of every response.
    static final Http2Headers INITIAL_HEADERS = ReadOnlyHttp2Headers.serverHeaders(
            false, HttpResponseStatus.OK.codeAsText(), HttpHeaderNames.CONTENT_TYPE, GrpcRequestHeaders.GRPC);

    /// The trailers of a successful response.
    static final Http2Headers OK_TRAILERS = ReadOnlyHttp2Headers.trailers(
            false,
            AsciiString.cached("grpc-status"),
            AsciiString.cached("0"),
            AsciiString.cached("grpc-message"),
            AsciiString.EMPTY_STRING);

    private GrpcResponseHeaders() {}

    /// Returns the trailers of a response whose headers have been sent.
    static Http2Headers trailers(Status status) {
        return status.isOk() ? OK_TRAILERS : withStatus(new DefaultHttp2Headers(false), status);
    }

    /// Returns a Trailers-Only response.
    static Http2Headers trailersOnly(Status status) {
        return withStatus(new DefaultHttp2Headers(false).add(INITIAL_HEADERS), status);
    }

    private static Http2Headers withStatus(Http2Headers headers, Status status) {
        var metadata = new Metadata();
        metadata.put(InternalStatus.CODE_KEY, status);
        if (status.getDescription() != null) {
            metadata.put(InternalStatus.MESSAGE_KEY, status.getDescription());
        }
        byte[][] escaped = InternalMetadata.serialize(metadata);
        for (int i = 0; i < escaped.length; i += 2) {
            headers.add(new AsciiString(escaped[i], false), new AsciiString(escaped[i + 1], false));
        }
        return headers;
    }
}
