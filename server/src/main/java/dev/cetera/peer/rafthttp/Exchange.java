package dev.cetera.peer.rafthttp;

import io.netty.buffer.ByteBuf;

/// Handles the body and the end of one request under `/raft`. Confined to the connection's event loop.
interface Exchange {
    enum ContentState {
        MORE,
        LAST,
        /// The body is malformed HTTP, and no more content follows.
        MALFORMED
    }

    /// Handles a part of the body. The caller releases the buffer.
    void onContent(ByteBuf bytes, ContentState end);

    /// Called when the channel's writability changes.
    default void writabilityChanged() {}

    /// Called when the connection is closed.
    default void abort() {}
}
