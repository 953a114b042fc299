package dev.cetera.rpc;

import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;

/// A message with all of its bytes at hand, for a reader who would otherwise copy them.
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
