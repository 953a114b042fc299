package dev.cetera.net;

import dev.cetera.memory.StallClock;

/// The timeouts of a connection. Immutable.
///
/// @param firstBytesMillis the time to send the bytes that identify the protocol
/// @param requestMillis the time to send a complete HTTP request; several times as much is allowed for reading the end
///     of a response and sending the next request
/// @param readMillis the time that a client may go without reading while others need the view that it holds
/// @param resetWindowMillis the time over which the resets of HTTP/2 streams are counted
public record ConnectionTimeouts(long firstBytesMillis, long requestMillis, long readMillis, long resetWindowMillis) {
    public static final ConnectionTimeouts DEFAULT = new ConnectionTimeouts(10_000, 60_000, StallClock.TIMEOUT_MILLIS);

    public ConnectionTimeouts(long firstBytesMillis, long requestMillis, long readMillis) {
        this(firstBytesMillis, requestMillis, readMillis, 10_000);
    }
}
