package dev.cetera.rpc;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;

/// A message that exposes its backing byte array, so that a reader can avoid a copy.
public final class ByteArrayMessage extends ByteArrayInputStream implements KnownLength {
    private final byte[] all;

    /// Wraps an encoded message.
    ///
    /// @param all the message bytes, which must not be modified afterward
    public ByteArrayMessage(byte[] all) {
        super(all);
        this.all = all;
    }

    byte[] all() {
        return all;
    }
}
