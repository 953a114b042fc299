package dev.cetera.client.call;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Receives large responses as they arrive, instead of gRPC, which would hold each in memory until it is complete. The
/// call's marshaller then gets a placeholder. Thread-safe; the methods run on the connections' event loops.
///
/// An [IOException] ends the call with `RESOURCE_EXHAUSTED`.
public interface MessageSpool {
    int PLACEHOLDER_BYTES = 8;

    /// Returns the destination of a message, or null to leave it to gRPC.
    ///
    /// @param length more than [#PLACEHOLDER_BYTES]
    @Nullable
    Message open(int length) throws IOException;

    /// One response. Confined to its connection's event loop.
    interface Message {
        /// Appends bytes.
        void write(ByteBuffer bytes) throws IOException;

        /// Completes the message, and returns the [#PLACEHOLDER_BYTES] that replace it.
        byte[] finish() throws IOException;

        /// Drops a message that will not be finished.
        void discard();
    }
}
