package dev.cetera.net;

import dev.cetera.rpc.RpcLimits;

/// How long a connection may take. Immutable.
///
/// @param firstBytesMillis to show which protocol it speaks
/// @param requestMillis    to bring an HTTP request whole; to read the end of an answer and ask again there is
///     several times as long
/// @param readMillis       to read anything at all of a long answer
public record ConnectionTimeouts(long firstBytesMillis, long requestMillis, long readMillis) {
    public static final ConnectionTimeouts DEFAULT = new ConnectionTimeouts(10_000, 60_000, RpcLimits.READ_MILLIS);
}
