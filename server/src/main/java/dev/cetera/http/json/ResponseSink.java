package dev.cetera.http.json;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/// The destination of the response to one gateway request. Confined to the event loop.
sealed interface ResponseSink permits HttpResponseSink, WebSocketResponseSink {
    boolean isBegun();

    boolean isOver();

    /// Answers at once and in full.
    void all(int status, Map<String, String> headers, ByteBuf body);

    default void all(int status, Map<String, String> headers, String body) {
        all(status, headers, Unpooled.copiedBuffer(body, StandardCharsets.UTF_8));
    }

    /// Begins an answer of unknown length.
    void begin(int status, Map<String, String> headers);

    /// A new line is found at the end of a piece only.
    void piece(ByteBuf bytes);

    void end(Map<String, String> trailers);
}
