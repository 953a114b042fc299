package dev.cetera.http2;

import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AttributeKey;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// Sends a requested GOAWAY at a moment when the connection has no long-lived stream. A client that moved while its
/// watch stayed at a cut-off member could get a lock without noticing, and block all other waiters.
///
/// Confined to the connection's event loop, except [#request].
public final class GoAwayGate extends Http2ConnectionAdapter {
    private static final AttributeKey<GoAwayGate> KEY = AttributeKey.valueOf(GoAwayGate.class, "gate");

    private final Channel channel;
    private final Set<Integer> openStreams = new HashSet<>();
    private BooleanSupplier isRequested = () -> false;
    private boolean isSent;

    GoAwayGate(Channel channel) {
        this.channel = channel;
        channel.attr(KEY).set(this);
    }

    /// Requests a GOAWAY for as long as `isRequested` is true.
    public static void request(Channel channel, BooleanSupplier isRequested) {
        var gate = channel.attr(KEY).get();
        if (gate != null) {
            channel.eventLoop().execute(() -> {
                gate.isRequested = isRequested;
                gate.sendIfIdle();
            });
        }
    }

    /// Registers a long-lived stream, or refuses one that has crossed the GOAWAY, which clients then open
    /// elsewhere.
    void admit(int streamId) throws Http2Exception {
        if (isSent) {
            throw Http2Exception.streamError(streamId, Http2Error.REFUSED_STREAM, "the connection is closing");
        }
        openStreams.add(streamId);
    }

    @Override
    public void onStreamHalfClosed(Http2Stream stream) {
        if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
            onStreamClosed(stream);
        }
    }

    @Override
    public void onStreamClosed(Http2Stream stream) {
        if (openStreams.remove(stream.id())) {
            sendIfIdle();
        }
    }

    private void sendIfIdle() {
        if (!isSent && openStreams.isEmpty() && isRequested.getAsBoolean()) {
            isSent = true;
            channel.eventLoop().execute(() -> {
                var _ = channel.close(); // gRPC's handler sends GOAWAY, and waits for the open calls
            });
        }
    }
}
