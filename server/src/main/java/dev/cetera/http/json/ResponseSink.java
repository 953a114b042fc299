package dev.cetera.http.json;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/// The destination of the response to one gateway request. Confined to the event loop.
sealed interface ResponseSink permits HttpResponseSink, WebSocketResponseSink {
    boolean isStarted();

    boolean isEnded();

    /// Sends a complete response.
    void sendFull(int status, Map<String, String> headers, ByteBuf body);

    default void sendFull(int status, Map<String, String> headers, String body) {
        sendFull(status, headers, Unpooled.copiedBuffer(body, StandardCharsets.UTF_8));
    }

    /// Starts a response of unknown length.
    void begin(int status, Map<String, String> headers);

    /// Writes a chunk of the body. A newline may appear only at the end of a chunk.
    void writeChunk(ByteBuf bytes);

    void end(Map<String, String> trailers);
}
