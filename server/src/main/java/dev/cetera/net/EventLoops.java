package dev.cetera.net;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPool;
import dev.cetera.loop.BatchScope;
import dev.cetera.memory.ClientMemory;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.UnixChannelOption;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/// The event loops of a member's listeners: one per processor for clients, and one for peers. Uses Linux epoll if its
/// native library is available, and the JDK's selectors otherwise. Thread-safe.
public final class EventLoops implements AutoCloseable {
    private static final long IDLE_SECONDS = 60;

    /// The maximum number of events handled per poll, so that thousands of connections closing at once do not
    /// starve the others.
    private static final int MAX_EVENTS = 128;

    private final EventLoopGroup acceptors;
    private final EventLoopGroup workers;
    private final EventLoopGroup members;
    private final Class<? extends ServerChannel> channelType;
    private final Class<? extends Channel> outgoingType;
    private final Class<? extends ServerChannel> fileChannelType;
    private final Class<? extends Channel> outgoingFileType;
    private final ThreadPoolExecutor handshakes;
    private final ThreadPoolExecutor membersHandshakes;
    private final ConnectionLimit limit;
    private final ConnectionLimit membersLimit;
    private final AtomicLong unsent = new AtomicLong();
    private final ClientMemory clientMemory = ClientMemory.ofHeap();
    private final ClientMemory peerMemory = ClientMemory.forPeers();
    private final HeapPool heapPool;
    private volatile @Nullable InetSocketAddress source;
    private volatile @Nullable Path socketDirectory;

    EventLoops(
            IoHandlerFactory io,
            Class<? extends ServerChannel> channelType,
            Class<? extends Channel> outgoingType,
            Class<? extends ServerChannel> fileChannelType,
            Class<? extends Channel> outgoingFileType,
            int threads,
            ConnectionLimit limit,
            HeapPool heapPool) {
        this.acceptors = new ClosingEventLoopGroup(1, new DefaultThreadFactory("accept", true), io);
        this.workers = loops("client", threads, io);
        this.members = loops("member", 1, io);
        this.channelType = channelType;
        this.outgoingType = outgoingType;
        this.fileChannelType = fileChannelType;
        this.outgoingFileType = outgoingFileType;
        this.handshakes = threads("tls", threads);
        this.membersHandshakes = threads("tls-member", 1);
        this.limit = limit;
        this.membersLimit = limit.higher();
        this.heapPool = heapPool;
        limit.join(heapPool);
        clientMemory.join(heapPool);
        peerMemory.join(heapPool);
    }

    private static EventLoopGroup loops(String name, int threads, IoHandlerFactory io) {
        var loops = new ClosingEventLoopGroup(threads, new Workers(name), io);
        loops.forEach(loop -> loop.execute(() -> Worker.ofThisThread().bindTo(loop)));
        return loops;
    }

    /// Creates a pool for TLS handshake tasks. Each connection has at most one task queued, so the connection limit
    /// bounds the queue.
    private static ThreadPoolExecutor threads(String name, int threads) {
        var pool = new ThreadPoolExecutor(
                threads,
                threads,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory(name, true));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /// Creates event loops on the best available transport, with one client loop per processor. They never block,
    /// so more would only add context switches.
    public static EventLoops best() {
        return best(ConnectionLimit.ofProcess());
    }

    /// As [#best()], for a proxy that opens one outgoing connection for each one that it accepts.
    public static EventLoops forProxy() {
        return best(ConnectionLimit.ofProcess(2), HeapPlan.CURRENT.newProxyPool(), processors());
    }

    /// As [#best()], with one client loop, and with the names of Unix sockets relative to a directory.
    public static EventLoops within(Path socketDirectory) {
        var loops = best(ConnectionLimit.ofProcess(), HeapPlan.CURRENT.newPool(), 1);
        loops.socketDirectory = socketDirectory;
        return loops;
    }

    /// As [#best()], with the given connection limit.
    static EventLoops best(ConnectionLimit limit) {
        return best(limit, HeapPlan.CURRENT.newPool(), processors());
    }

    private static int processors() {
        return Runtime.getRuntime().availableProcessors();
    }

    private static EventLoops best(ConnectionLimit limit, HeapPool pool, int threads) {
        return Epoll.isAvailable()
                ? new EventLoops(
                        EpollIoHandler.newFactory(MAX_EVENTS, DefaultSelectStrategyFactory.INSTANCE),
                        EpollServerSocketChannel.class,
                        EpollSocketChannel.class,
                        EpollServerDomainSocketChannel.class,
                        EpollDomainSocketChannel.class,
                        threads,
                        limit,
                        pool)
                : new EventLoops(
                        NioIoHandler.newFactory(),
                        NioServerSocketChannel.class,
                        NioSocketChannel.class,
                        NioServerDomainSocketChannel.class,
                        NioDomainSocketChannel.class,
                        threads,
                        limit,
                        pool);
    }

    public EventLoopGroup acceptors() {
        return acceptors;
    }

    /// Returns the event loops for client connections.
    public EventLoopGroup workers() {
        return workers;
    }

    /// Returns the event loop for peer connections. It is separate so that heartbeats do not queue behind thousands
    /// of clients, which would make this member appear down.
    public EventLoopGroup members() {
        return members;
    }

    /// Returns the server channel type for a TCP or Unix socket address.
    public Class<? extends ServerChannel> channelType(SocketAddress address) {
        return address instanceof InetSocketAddress ? channelType : fileChannelType;
    }

    /// Returns the channel type for outgoing TCP connections.
    public Class<? extends Channel> outgoingType() {
        return outgoingType;
    }

    /// Makes the member's TCP connections to peers originate from an address. Call it before the first one is opened.
    public void dialFrom(InetAddress address) {
        source = new InetSocketAddress(address, 0);
    }

    /// Returns the local address of outgoing connections, or null to let the system choose.
    public @Nullable InetSocketAddress source() {
        return source;
    }

    /// Returns this transport's `SO_REUSEPORT` option.
    public static ChannelOption<Boolean> reusePort() {
        return Epoll.isAvailable()
                ? UnixChannelOption.SO_REUSEPORT
                : NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT);
    }

    /// Returns the channel type for outgoing Unix socket connections.
    public Class<? extends Channel> outgoingFileType() {
        return outgoingFileType;
    }

    /// Returns this transport's address for a Unix socket path.
    public SocketAddress file(String name) {
        var directory = socketDirectory;
        var path = directory == null ? name : directory.resolve(name).toString();
        return Epoll.isAvailable() ? new DomainSocketAddress(path) : UnixDomainSocketAddress.of(path);
    }

    /// Returns this transport's options for the TCP keepalive idle time and probe interval, both in seconds.
    public static List<ChannelOption<Integer>> probing() {
        return Epoll.isAvailable()
                ? List.of(EpollChannelOption.TCP_KEEPIDLE, EpollChannelOption.TCP_KEEPINTVL)
                : List.of(
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL));
    }

    /// Returns the executor for TLS handshake tasks, which take a millisecond or more each and would stall an event
    /// loop.
    public Executor handshakes() {
        return handshakes;
    }

    /// Returns the executor for the TLS handshake tasks of peer connections. It is separate so that a client
    /// reconnect storm cannot delay the peer connections that serving those clients requires.
    public Executor membersHandshakes() {
        return membersHandshakes;
    }

    /// Returns the limit for non-peer ports, which counts the connections of all ports.
    public ConnectionLimit limit() {
        return limit;
    }

    /// Returns the limit for peer ports, which is higher so that peers can connect when clients cannot.
    public ConnectionLimit membersLimit() {
        return membersLimit;
    }

    /// Returns the number of response bytes that gRPC has buffered, across all ports.
    public AtomicLong unsent() {
        return unsent;
    }

    /// Returns the pool from which the connections and calls borrow. A member adds its other pooled budgets.
    public HeapPool heapPool() {
        return heapPool;
    }

    /// Returns the budgets for calls on the client ports.
    public ClientMemory clientMemory() {
        return clientMemory;
    }

    /// Returns the budgets for gRPC calls on the peer ports, which clients therefore cannot exhaust. Raft messages are
    /// not counted.
    public ClientMemory peerMemory() {
        return peerMemory;
    }

    private static final class Workers extends DefaultThreadFactory {
        Workers(String name) {
            super(name, true);
        }

        @Override
        protected Thread newThread(Runnable work, String name) {
            return new Worker(threadGroup, work, name);
        }
    }

    /// An event loop thread. A batch is one pass over all readable connections.
    private static final class Worker extends FastThreadLocalThread implements BatchScope {
        /// Null until its first task has run.
        private @Nullable EventExecutor loop;

        Worker(@Nullable ThreadGroup group, Runnable work, String name) {
            super(group, work, name);
        }

        static Worker ofThisThread() {
            return (Worker) Thread.currentThread();
        }

        void bindTo(EventExecutor executor) {
            loop = executor;
        }

        @Override
        public void atItsEnd(Runnable what) {
            if (loop == null || loop.isShuttingDown()) {
                what.run();
            } else {
                loop.execute(what); // tasks run after the current pass over the connections
            }
        }

        @Override
        public boolean isBetweenBatches() {
            return loop != null && !loop.isShuttingDown(); // a deferred action then runs as a task of its own
        }
    }

    @Override
    public void close() {
        var _ = acceptors.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        var membersEnd = members.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        workers.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
        membersEnd.awaitUninterruptibly(2, TimeUnit.SECONDS);
        handshakes.shutdown();
        membersHandshakes.shutdown();
    }
}
