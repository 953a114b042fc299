package dev.cetera.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.heap.HeapPool;
import dev.cetera.heap.HeapShare;
import dev.cetera.logs.Log;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.lang.management.ManagementFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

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

    /// The number of file descriptors that etcd reserves.
    private static final long RESERVED_FDS = 150;

    /// The number of reserved descriptors that inbound peer connections may use.
    private static final long PEER_RESERVED_FDS = 50;

    /// The number of file descriptors that each event loop uses on Linux.
    private static final long FDS_PER_LOOP = 3;

    /// The estimated heap usage of an idle connection. Its calls count against other budgets.
    private static final long CONNECTION_BYTES = 9 << 10;

    /// What TLS adds to that, without the client's certificates.
    private static final long TLS_BYTES = 7 << 10;

    /// The time that a connection has to send its first request before it can be evicted.
    static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long EVICTION_INTERVAL_MILLIS = 250;

    /// Each eviction pass closes about one in this many connections.
    private static final int EVICTION_DIVISOR = 8;

    /// The counter that tracks a connection.
    private static final AttributeKey<ConnectionCounter> COUNTER_KEY =
            AttributeKey.valueOf(ConnectionLimit.class, "counted");

    /// The current limit, which falls while other budgets borrow from the [HeapPool].
    private final LongSupplier maxConnections;

    /// The limit while no other budget borrows.
    private final long unsharedMaxConnections;

    private final HeapShare share;
    private final long connectionBytes;
    private final ConnectionCounter counter;
    private final AtomicBoolean warned = new AtomicBoolean();
    private volatile boolean hasAccepted;

    /// The connection count shared by the limits of one process.
    private static final class ConnectionCounter {
        /// Changed under the lock; the pool reads it without.
        private final AtomicLong open = new AtomicLong();

        /// What the connections use for TLS.
        private final AtomicLong tlsBytes = new AtomicLong();

        private final CertificateMemory certificates = new CertificateMemory(tlsBytes);

        /// How often a listening channel has stopped accepting.
        private final AtomicLong pauses = new AtomicLong();

        /// The paused listening channels, each with the count below which it resumes accepting.
        @GuardedBy("this")
        private final Map<Channel, LongSupplier> paused = new HashMap<>();

        /// The listening channels for which [#evictIdle] is running or scheduled.
        @GuardedBy("this")
        private final Set<Channel> evicting = new HashSet<>();

        /// The connections that have not sent a request, with their accept times, oldest first.
        @GuardedBy("this")
        private final Map<Channel, Long> awaitingRequest = new LinkedHashMap<>();

        /// Counts a new connection. Returns false if the limit is reached and its listening channel is paused.
        boolean register(Channel connection, LongSupplier maxConnections) {
            var serverChannel = connection.parent();
            synchronized (this) {
                awaitingRequest.put(connection, nowNanos(serverChannel));
                if (open.incrementAndGet() < maxConnections.getAsLong()) {
                    return true;
                }
                if (paused.put(serverChannel, maxConnections) == null) {
                    pauses.incrementAndGet();
                    serverChannel.config().setAutoRead(false);
                }
                if (!evicting.add(serverChannel)) {
                    return false;
                }
            }
            evictIdle(serverChannel);
            return false;
        }

        private static long nowNanos(Channel serverChannel) {
            return serverChannel.eventLoop().ticker().nanoTime();
        }

        /// Closes the oldest connections that have not sent a request, and reschedules itself until the channel
        /// resumes accepting.
        private void evictIdle(Channel serverChannel) {
            var oldest = new ArrayList<Channel>();
            synchronized (this) {
                resume(); // the limit may have risen
                if (!paused.containsKey(serverChannel)) {
                    evicting.remove(serverChannel);
                    return;
                }
                long now = nowNanos(serverChannel);
                for (var iterator = awaitingRequest.entrySet().iterator(); iterator.hasNext(); ) {
                    var entry = iterator.next();
                    if (now - entry.getValue() < GRACE_NANOS || oldest.size() > open.get() / EVICTION_DIVISOR) {
                        break;
                    }
                    iterator.remove();
                    oldest.add(entry.getKey());
                }
            }
            for (var connection : oldest) {
                var _ = connection.close();
            }
            var _ = serverChannel
                    .eventLoop()
                    .schedule(() -> evictIdle(serverChannel), EVICTION_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }

        synchronized void markActive(Channel connection) {
            awaitingRequest.remove(connection);
        }

        synchronized void unregister(Channel connection) {
            open.decrementAndGet();
            awaitingRequest.remove(connection);
            resume();
        }

        synchronized void resumeUnlessPaused(Channel serverChannel) {
            if (!paused.containsKey(serverChannel)) {
                serverChannel.config().setAutoRead(true);
            }
        }

        private synchronized void resume() {
            for (var iterator = paused.entrySet().iterator(); iterator.hasNext(); ) {
                var entry = iterator.next();
                if (open.get() < entry.getValue().getAsLong()) {
                    iterator.remove();
                    entry.getKey().config().setAutoRead(true);
                }
            }
        }
    }

    private ConnectionLimit(
            LongSupplier maxConnections,
            long unsharedMaxConnections,
            HeapShare share,
            long connectionBytes,
            ConnectionCounter counter) {
        this.unsharedMaxConnections = unsharedMaxConnections;
        this.maxConnections = maxConnections;
        this.share = share;
        this.connectionBytes = connectionBytes;
        this.counter = counter;
    }

    public ConnectionLimit(long maxConnections) {
        this(maxConnections, HeapShare.fixed(Long.MAX_VALUE), CONNECTION_BYTES);
    }

    /// Creates a limit of at most `maxConnections` connections, of which each takes `connectionBytes` of a share.
    ConnectionLimit(long maxConnections, HeapShare share, long connectionBytes) {
        this(maxConnections, share, connectionBytes, new ConnectionCounter());
    }

    private ConnectionLimit(long maxConnections, HeapShare share, long connectionBytes, ConnectionCounter counter) {
        this(
                () -> Math.min(maxConnections, (share.limitBytes() - counter.tlsBytes.get()) / connectionBytes),
                Math.min(maxConnections, share.maxBytes() / connectionBytes),
                share,
                connectionBytes,
                counter);
    }

    /// Returns the limit that the process's open-file limit and heap size allow.
    static ConnectionLimit ofProcess() {
        return ofProcess(1);
    }

    /// As [#ofProcess()], for a process that uses `socketsPerConnection` sockets for each connection that it accepts.
    static ConnectionLimit ofProcess(int socketsPerConnection) {
        var system = ManagementFactory.getOperatingSystemMXBean();
        long reservedCount = reservedFds(Runtime.getRuntime().availableProcessors());
        long fdLimit = system instanceof com.sun.management.UnixOperatingSystemMXBean unix
                ? Math.max(1, unix.getMaxFileDescriptorCount() - reservedCount)
                : Long.MAX_VALUE;
        var share = HeapPlan.CURRENT.newShare(Budget.CONNECTIONS);
        return new ConnectionLimit(
                Math.max(1, fdLimit / socketsPerConnection), share, socketsPerConnection * CONNECTION_BYTES);
    }

    /// Makes the connections borrow from a pool.
    void attach(HeapPool pool) {
        pool.add(share, this::usedBytes);
    }

    /// Returns the estimated heap usage of all connections.
    public long usedBytes() {
        return counter.open.get() * connectionBytes + counter.tlsBytes.get();
    }

    /// Returns the most heap that connections may use.
    public long limitBytes() {
        return share.maxBytes();
    }

    /// Returns how often new connections have had to wait.
    public long pauses() {
        return counter.pauses.get();
    }

    /// Returns the number of descriptors that are unavailable to client connections. There is one event loop per
    /// processor, one for peers and one acceptor.
    static long reservedFds(int processors) {
        return RESERVED_FDS + FDS_PER_LOOP * (processors + 2L);
    }

    /// Returns the higher limit for peers, which shares this limit's count. It does not fall with the pool, so
    /// that memory pressure cannot lock peers out.
    ConnectionLimit forPeers() {
        long peerLimit = unsharedMaxConnections + PEER_RESERVED_FDS;
        return new ConnectionLimit(() -> peerLimit, peerLimit, share, connectionBytes, counter);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object accepted) {
        hasAccepted = true;
        register((Channel) accepted);
        ctx.fireChannelRead(accepted);
    }

    /// Returns whether a listening channel with this limit has had a connection.
    public boolean hasAccepted() {
        return hasAccepted;
    }

    /// Counts a connection until it closes. If it reaches the limit, its listening channel stops accepting.
    void register(Channel connection) {
        connection.attr(COUNTER_KEY).set(counter);
        if (!counter.register(connection, maxConnections) && warned.compareAndSet(false, true)) {
            LOG.warning(counter.open.get()
                    + " connections are open, which is the maximum; raise the open-file limit or -Xmx");
        }
        var _ = connection.closeFuture().addListener(_ -> counter.unregister(connection));
    }

    /// Makes a listening channel accept connections again, unless this limit has paused it.
    void resumeUnlessReached(Channel serverChannel) {
        counter.resumeUnlessPaused(serverChannel);
    }

    /// Counts the memory for TLS until the connection closes.
    public static void markTls(Channel connection) {
        var connectionCounter = connection.attr(COUNTER_KEY).get();
        if (connectionCounter != null) {
            connectionCounter.tlsBytes.addAndGet(TLS_BYTES);
            var _ = connection.closeFuture().addListener(_ -> connectionCounter.tlsBytes.addAndGet(-TLS_BYTES));
        }
    }

    /// Counts the memory for the certificates that a connection has presented, until it closes.
    public static void markCertificates(Channel connection, List<X509Certificate> chain) {
        var connectionCounter = connection.attr(COUNTER_KEY).get();
        if (connectionCounter != null) {
            var certificates = connectionCounter.certificates;
            chain.forEach(certificates::retain);
            var _ = connection.closeFuture().addListener(_ -> chain.forEach(certificates::release));
        }
    }

    /// Records that a connection has sent a complete request, which exempts it from eviction.
    public static void markActive(Channel connection) {
        var connectionCounter = connection.attr(COUNTER_KEY).get();
        if (connectionCounter != null) {
            connectionCounter.markActive(connection);
        }
    }
}
