package dev.cetera.rpc;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;

/// A message that exposes its backing byte array, so that a reader can avoid a copy.
public final class ByteArrayMessage extends ByteArrayInputStream implements KnownLength {
    private final byte[] all;

    /// @param all not changed afterwards
    public ByteArrayMessage(byte[] all) {
        super(all);
        this.all = all;
    }

    byte[] all() {
        return all;
    }
}
