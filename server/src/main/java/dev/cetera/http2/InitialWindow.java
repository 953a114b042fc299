package dev.cetera.http2;

import dev.cetera.memory.ClientMemory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Widens the initial stream window of a connection that sends large requests, so that they take no extra round trip.
///
/// A call that waits for memory holds as much as its window, so the first such call narrows it again. The client reads
/// that setting before any later update of the connection's window, which therefore bounds the excess.
///
/// Confined to the connection's event loop.
final class InitialWindow {
    /// Enough for any request under the default limit.
    static final int WIDE_BYTES = 2 << 20;

    /// A connection returns its permit after an interval without a large request.
    private static final long INTERVAL_SECONDS = 30;

    private final ChannelHandlerContext ctx;
    private final Http2ConnectionHandler connection;
    private final Semaphore permits;

    /// Null unless the connection has a permit.
    private @Nullable Future<?> timer;

    private boolean wide;

    /// Whether the permit was needed in the current interval.
    private boolean used;

    InitialWindow(ChannelHandlerContext ctx, Http2ConnectionHandler connection, Semaphore permits) {
        this.ctx = ctx;
        this.connection = connection;
        this.permits = permits;
    }

    /// Records that a large request was admitted, and that no call of the connection waits.
    void onLargeRequest() {
        if (timer == null && ctx.channel().isOpen() && permits.tryAcquire()) {
            timer = ctx.executor()
                    .scheduleWithFixedDelay(this::onInterval, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
            setWide(true);
        }
        used |= wide;
    }

    /// Narrows the window. The connection keeps its permit for another interval, in which its excess is admitted.
    void onWait() {
        used |= wide;
        setWide(false);
    }

    private void onInterval() {
        if (!used) {
            setWide(false);
            connection.flush(ctx);
            release();
        }
        used = false;
    }

    private void setWide(boolean newWide) {
        if (wide != newWide) {
            wide = newWide;
            var settings = new Http2Settings().initialWindowSize(wide ? WIDE_BYTES : ClientMemory.WINDOW_BYTES);
            var _ = connection.encoder().writeSettings(ctx, settings, ctx.newPromise());
        }
    }

    /// Refills the streams that narrowing has left without a window. Netty does that only when data arrives.
    void onSettingsAcknowledged() throws Http2Exception {
        var _ = connection.connection().forEachActiveStream(stream -> {
            connection.decoder().flowController().incrementWindowSize(stream, 0);
            return true;
        });
    }

    /// Returns the permit, if the connection has one.
    void release() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
            permits.release();
        }
    }
}
