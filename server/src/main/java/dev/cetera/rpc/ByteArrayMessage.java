package dev.cetera.rpc;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;

/// A message that exposes its backing byte array, so that a reader can avoid a copy.
public final class ByteArrayMessage extends ByteArrayInputStream implements KnownLength {
    private final byte[] bytes;

    /// Wraps an encoded message.
    ///
    /// @param bytes the message bytes, which must not be modified afterward
    public ByteArrayMessage(byte[] bytes) {
        super(bytes);
        this.bytes = bytes;
    }

    byte[] bytes() {
        return bytes;
    }
}
