package dev.cetera.proxy.tcp;

import com.google.protobuf.ByteString;

/// Recognizes the bytes that a client sends before its first request, which may be sent to a second member. Stateless.
final class Handshakes {
    private static final byte TLS_HANDSHAKE_RECORD = 22;
    private static final ByteString HTTP2_PREFACE = ByteString.copyFromUtf8("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    private static final int FRAME_HEADER_BYTES = 9;
    private static final int STREAM_ID_OFFSET = 5;

    private Handshakes() {}

    /// Returns whether a client that has received nothing has only begun a TLS or HTTP/2 handshake.
    static boolean isHandshakeOnly(ByteString sent) {
        if (!sent.startsWith(HTTP2_PREFACE)) {
            return !sent.isEmpty() && sent.byteAt(0) == TLS_HANDSHAKE_RECORD; // members accept no early data
        }
        // An HTTP/2 client need not wait for the server before it opens a stream.
        var frames = sent.substring(HTTP2_PREFACE.size()).asReadOnlyByteBuffer().slice();
        int offset = 0;
        while (offset + FRAME_HEADER_BYTES <= frames.limit()) {
            if (frames.getInt(offset + STREAM_ID_OFFSET) != 0) {
                return false;
            }
            offset += FRAME_HEADER_BYTES + (frames.getInt(offset) >>> Byte.SIZE); // the length has 24 bits
        }
        return true;
    }
}
