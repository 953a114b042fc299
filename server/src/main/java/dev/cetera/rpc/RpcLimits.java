package dev.cetera.rpc;

/// The limits on request sizes and on slow clients. Immutable.
///
/// @param maxTxnOps the maximum number of compares, or of operations in one branch, of a transaction
/// @param maxRequestBytes the maximum size of a proposal
/// @param maxUnreadBytes the bytes in flight to a watch client at which sending pauses
public record RpcLimits(int maxTxnOps, int maxRequestBytes, int maxUnreadBytes) {
    /// The amount by which a gRPC message may exceed the proposal size limit.
    private static final int MESSAGE_OVERHEAD_BYTES = 512 * 1024;

    /// The default limit on the bytes buffered for a watch client that does not read. One response may exceed it.
    public static final int DEFAULT_MAX_UNREAD_BYTES = 64 << 10;

    /// Creates limits with the default watch buffer size.
    public RpcLimits(int maxTxnOps, int maxRequestBytes) {
        this(maxTxnOps, maxRequestBytes, DEFAULT_MAX_UNREAD_BYTES);
    }

    /// Returns the maximum size of an incoming gRPC message.
    public int maxMessageBytes() {
        return maxRequestBytes + MESSAGE_OVERHEAD_BYTES;
    }
}
