package dev.cetera.net;

import dev.cetera.memory.UnsentAccount;
import dev.cetera.memory.UnsentBudget;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteOrder;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Measures what Netty and the kernel hold for a client, and reports it to the connection's [UnsentAccount]. It is next
/// to the socket, so it covers every protocol. It resets a connection that the account evicts, because only a TCP reset
/// frees the kernel's buffer.
///
/// A small response only adds to a counter: the socket is sampled after some KiB, and then until it has drained.
/// Confined to the connection's event loop, except for [#requestSample].
public final class SendBufferMeter extends ChannelOutboundHandlerAdapter {
    /// The kernel accepts no more while this much waits for the client's window. Unlike a small send buffer, that does
    /// not limit the data in flight, which a long round trip needs.
    private static final long NOT_SENT_LOW_WATER_BYTES = 64 << 10;

    /// The written bytes after which a flush samples the socket at once.
    private static final int SAMPLE_BYTES = 32 << 10;

    private static final long MIN_INTERVAL_MILLIS = 50;
    private static final long MAX_INTERVAL_MILLIS = 500;

    /// Linux's `SO_MEMINFO` at level `SOL_SOCKET`, as far as the counters below.
    private static final RawUnixChannelOption SO_MEMINFO = new RawUnixChannelOption("SO_MEMINFO", 1, 55, 24);

    // The offsets of the counters in which a Unix socket and a TCP socket report their send buffer
    private static final int WMEM_ALLOC = 8;
    private static final int WMEM_QUEUED = 20;

    private static final int WRITABILITY_INDEX = 1;

    private final Channel channel;
    private final UnsentAccount account;
    private final Consumer<SendBufferMeter> onBacklog;
    private final AtomicBoolean sampleScheduled = new AtomicBoolean();

    private long writtenBytes;
    private long writtenAtSample;
    private boolean kernelReports = true;

    private SendBufferMeter(Channel channel, UnsentBudget budget, Consumer<SendBufferMeter> onBacklog) {
        this.channel = channel;
        this.account = new UnsentAccount(budget, this::schedule, this::requestSample);
        this.onBacklog = onBacklog;
    }

    /// Meters an HTTP/1.1 connection, and resets it if a response has stalled for the timeout and views are needed.
    public static void installForHttp(Channel channel, UnsentBudget budget, long timeoutMillis) {
        var _ = install(channel, budget, meter -> {
            if (!channel.isWritable()
                    && meter.account.idleNanos() >= TimeUnit.MILLISECONDS.toNanos(timeoutMillis)
                    && meter.account.areViewsNeeded()) {
                budget.refusals().recordStall();
                meter.reset();
            }
        });
    }

    /// Meters a connection until it closes, and returns its account.
    ///
    /// @param onBacklog runs regularly while the account is not empty
    public static UnsentAccount install(Channel channel, UnsentBudget budget, Consumer<SendBufferMeter> onBacklog) {
        var meter = new SendBufferMeter(channel, budget, onBacklog);
        meter.trySetOption(EpollChannelOption.TCP_NOTSENT_LOWAT, NOT_SENT_LOW_WATER_BYTES);
        channel.pipeline().addFirst(meter);
        channel.closeFuture().addListener(_ -> meter.account.close());
        return meter.account;
    }

    /// Returns the account of a connection or of an HTTP/2 stream's connection.
    public static UnsentAccount accountOf(Channel channel) {
        var meter = channel.pipeline().get(SendBufferMeter.class);
        return meter != null
                ? meter.account
                : channel.parent() != null ? accountOf(channel.parent()) : UnsentAccount.UNMETERED;
    }

    private <T> void trySetOption(ChannelOption<T> option, T value) {
        try {
            boolean _ = channel.config().setOption(option, value);
        } catch (ChannelException _) {
            // The socket has closed, or the kernel lacks the option.
        }
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf bytes) {
            writtenBytes += bytes.readableBytes();
        }
        var _ = ctx.write(message, promise);
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        ctx.flush();
        long unsampledBytes = writtenBytes - writtenAtSample;
        if (unsampledBytes >= SAMPLE_BYTES) {
            sample(0);
        }
        if (unsampledBytes > UnsentAccount.FREE_BYTES) {
            requestSample();
        }
    }

    private void requestSample() {
        if (!sampleScheduled.get() && sampleScheduled.compareAndSet(false, true)) {
            long idleMillis = TimeUnit.NANOSECONDS.toMillis(account.idleNanos());
            long millis = Math.clamp(idleMillis / 4, MIN_INTERVAL_MILLIS, MAX_INTERVAL_MILLIS);
            schedule(() -> onTimer(millis), millis);
        }
    }

    private void schedule(Runnable task, long delayMillis) {
        try {
            if (delayMillis == 0) {
                channel.eventLoop().execute(task);
            } else {
                var _ = channel.eventLoop().schedule(task, delayMillis, TimeUnit.MILLISECONDS);
            }
        } catch (RejectedExecutionException _) {
            // The event loop is stopping, and has closed its connections.
        }
    }

    private void onTimer(long elapsedMillis) {
        sampleScheduled.set(false);
        sample(elapsedMillis);
        if (!account.isEmpty()) {
            requestSample();
            onBacklog.accept(this);
        }
    }

    private void sample(long elapsedMillis) {
        var outbound = channel.unsafe().outboundBuffer();
        if (outbound == null) {
            return; // closed
        }
        writtenAtSample = writtenBytes;
        long kernelBytes = kernelBytes();
        long bufferedBytes = outbound.totalPendingWriteBytes() + kernelBytes;
        if (account.onSample(bufferedBytes, writtenBytes - bufferedBytes + outbound.currentProgress(), elapsedMillis)) {
            outbound.setUserDefinedWritability(
                    WRITABILITY_INDEX,
                    kernelBytes < UnsentAccount.STREAMING_BYTES
                            || !account.budget().isFullFor(UnsentBudget.Pace.FAST));
        } else {
            reset();
        }
    }

    private void reset() {
        trySetOption(ChannelOption.SO_LINGER, 0); // after an orderly close, the kernel would keep the data
        channel.eventLoop().execute(() -> Connections.abort(channel));
    }

    /// Returns the memory of the socket's send buffer, or 0 if the transport or the kernel does not report it.
    private long kernelBytes() {
        try {
            var counters = kernelReports ? channel.config().getOption(SO_MEMINFO) : null;
            if (counters != null) {
                counters.clear().order(ByteOrder.nativeOrder());
                return Math.max(counters.getInt(WMEM_ALLOC), counters.getInt(WMEM_QUEUED));
            }
        } catch (ChannelException _) {
            kernelReports = false;
        }
        return 0;
    }
}
