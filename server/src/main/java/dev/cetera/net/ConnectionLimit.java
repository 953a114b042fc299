package dev.cetera.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.logs.Log;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Limits inbound connections according to the heap and the open-file limit, reserving descriptors for the WAL, the
/// backend and outbound peer connections. At the limit, new connections wait in the operating system's backlog until
/// others close. Peers have a slightly higher limit than clients.
///
/// While connections are waiting, those that have not yet sent a request are closed, oldest first, so that idle or very
/// slow connections cannot lock out real clients.
///
/// This is the first handler of each listening channel and counts a connection as soon as it is accepted, because
/// thousands more may arrive before its event loop sees it.
///
/// Thread-safe; the counts are guarded by its own lock.
@ChannelHandler.Sharable
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {
    private static final Log LOG = Log.of("embed");

    /// As many as etcd sets aside.
    private static final long RESERVED = 150;

    /// Of these, for members.
    private static final long FOR_MEMBERS = 50;

    /// Files that an event loop has for itself, on Linux.
    private static final long FILES_PER_LOOP = 3;

    /// An idle connection uses about a sixth of this.
    private static final long HEAP_PER_CONNECTION = 64 << 10;

    /// What each connection has to ask for something, even then.
    static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long LOOK_AGAIN_MILLIS = 250;

    /// One in so many connections is closed at a time.
    private static final int PORTION = 8;

    /// Where a connection is counted.
    private static final AttributeKey<Count> COUNTED = AttributeKey.valueOf(ConnectionLimit.class, "counted");

    private final long most;
    private final Count count;
    private final AtomicBoolean said = new AtomicBoolean();

    /// Of all the limits that look at the same process.
    private static final class Count {
        @GuardedBy("this")
        private long open;

        /// Listening channels that take no more, and below how many they do again.
        @GuardedBy("this")
        private final Map<Channel, Long> paused = new HashMap<>();

        /// Listening channels for which [#makeRoom] is still to look again.
        @GuardedBy("this")
        private final Set<Channel> looking = new HashSet<>();

        /// Connections that have not asked for anything, and since when they are there, in this order.
        @GuardedBy("this")
        private final Map<Channel, Long> silent = new LinkedHashMap<>();

        /// False when the listening channel takes no more for now.
        boolean enter(Channel connection, long most) {
            var listening = connection.parent();
            synchronized (this) {
                open++;
                silent.put(connection, now(listening));
                if (open < most) {
                    return true;
                }
                if (paused.put(listening, most) == null) {
                    listening.config().setAutoRead(false);
                }
                if (!looking.add(listening)) {
                    return false;
                }
            }
            makeRoom(listening);
            return false;
        }

        private static long now(Channel listening) {
            return listening.eventLoop().ticker().nanoTime();
        }

        /// Closes some that are silent, and again a little later, until the channel takes connections again.
        private void makeRoom(Channel listening) {
            var longest = new ArrayList<Channel>();
            synchronized (this) {
                if (!paused.containsKey(listening)) {
                    looking.remove(listening);
                    return;
                }
                long now = now(listening);
                for (var all = silent.entrySet().iterator(); all.hasNext(); ) {
                    var each = all.next();
                    if (now - each.getValue() < GRACE_NANOS || longest.size() > open / PORTION) {
                        break;
                    }
                    all.remove();
                    longest.add(each.getKey());
                }
            }
            for (var connection : longest) {
                var _ = connection.close();
            }
            var _ = listening.eventLoop().schedule(() -> makeRoom(listening), LOOK_AGAIN_MILLIS, TimeUnit.MILLISECONDS);
        }

        synchronized void asked(Channel connection) {
            silent.remove(connection);
        }

        synchronized void leave(Channel connection) {
            open--;
            silent.remove(connection);
            for (var all = paused.entrySet().iterator(); all.hasNext(); ) {
                var each = all.next();
                if (open < each.getValue()) {
                    all.remove();
                    each.getKey().config().setAutoRead(true);
                }
            }
        }
    }

    private ConnectionLimit(long most, Count count) {
        this.most = most;
        this.count = count;
    }

    public ConnectionLimit(long most) {
        this(most, new Count());
    }

    /// As far as the system lets this process go.
    static ConnectionLimit ofProcess() {
        var system = ManagementFactory.getOperatingSystemMXBean();
        long reserved = reserved(Runtime.getRuntime().availableProcessors());
        long byFiles = system instanceof com.sun.management.UnixOperatingSystemMXBean unix
                ? Math.max(1, unix.getMaxFileDescriptorCount() - reserved)
                : Long.MAX_VALUE;
        return new ConnectionLimit(Math.min(byFiles, Runtime.getRuntime().maxMemory() / HEAP_PER_CONNECTION));
    }

    /// Files that are not for others' connections. Each processor has an event loop, one more is for members, and
    /// one accepts.
    static long reserved(int processors) {
        return RESERVED + FILES_PER_LOOP * (processors + 2L);
    }

    /// The same for members, counting the same connections.
    ConnectionLimit higher() {
        return new ConnectionLimit(most + FOR_MEMBERS, count);
    }

    /// For a process that opens one outgoing connection for each that it accepts.
    ConnectionLimit halved() {
        return new ConnectionLimit(Math.max(1, most / 2));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object accepted) {
        enter((Channel) accepted);
        ctx.fireChannelRead(accepted);
    }

    /// Counts a connection until it ends. The listening channel, its parent, takes no more when it was the last.
    void enter(Channel connection) {
        connection.attr(COUNTED).set(count);
        if (!count.enter(connection, most) && said.compareAndSet(false, true)) {
            LOG.warning(most + " connections are open, which is the maximum; raise the open-file limit or -Xmx");
        }
        var _ = connection.closeFuture().addListener(_ -> count.leave(connection));
    }

    /// Somebody has asked for something on a connection, in full: it stays for as long as its client likes.
    public static void asked(Channel connection) {
        var counted = connection.attr(COUNTED).get();
        if (counted != null) {
            counted.asked(connection);
        }
    }
}
