package dev.cetera.rpc;

/// The limits on request sizes and on slow clients. Immutable.
///
/// @param maxTxnOps the maximum number of compares, or of operations in one branch, of a transaction
/// @param maxRequestBytes the maximum size of a proposal
/// @param readTimeoutMillis the timeout for a client that reads nothing from a stream that pins a read view of the
/// store, or
///     [#NO_TIMEOUT]
/// @param maxUnreadBytes the bytes in flight to a watch client at which sending pauses
public record RpcLimits(int maxTxnOps, int maxRequestBytes, long readTimeoutMillis, int maxUnreadBytes) {
    /// The amount by which a gRPC message may exceed the proposal size limit.
    private static final int MESSAGE_OVERHEAD_BYTES = 512 * 1024;

    /// The default timeout for a client that reads nothing of a large response, over gRPC or HTTP.
    public static final long DEFAULT_READ_TIMEOUT_MILLIS = 60_000;

    public static final long NO_TIMEOUT = Long.MAX_VALUE;

    /// The default limit on the bytes buffered for a watch client that does not read. One response may exceed it.
    public static final int DEFAULT_MAX_UNREAD_BYTES = 64 << 10;

    /// Creates limits with the default read timeout and watch buffer size.
    public RpcLimits(int maxTxnOps, int maxRequestBytes) {
        this(maxTxnOps, maxRequestBytes, DEFAULT_READ_TIMEOUT_MILLIS, DEFAULT_MAX_UNREAD_BYTES);
    }

    /// Returns the maximum size of an incoming gRPC message.
    public int maxMessageBytes() {
        return maxRequestBytes + MESSAGE_OVERHEAD_BYTES;
    }
}
