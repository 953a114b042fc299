package dev.cetera.net;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPool;
import dev.cetera.loop.BatchScope;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.UnsentBudget;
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
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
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
    private final EventLoopGroup clientLoops;
    private final EventLoopGroup peerLoops;
    private final Class<? extends ServerChannel> channelType;
    private final Class<? extends Channel> outgoingChannelType;
    private final Class<? extends ServerChannel> unixChannelType;
    private final Class<? extends Channel> outgoingUnixChannelType;
    private final ThreadPoolExecutor handshakeExecutor;
    private final ThreadPoolExecutor peerHandshakeExecutor;
    private final ConnectionLimit limit;
    private final ConnectionLimit peerLimit;
    private final UnsentBudget unsentBudget;
    private final ClientMemory clientMemory = ClientMemory.ofHeap();
    private final ClientMemory peerMemory = ClientMemory.forPeers();
    private final HeapPool heapPool;
    private volatile @Nullable InetSocketAddress sourceAddress;

    EventLoops(
            IoHandlerFactory ioHandlerFactory,
            Class<? extends ServerChannel> channelType,
            Class<? extends Channel> outgoingChannelType,
            Class<? extends ServerChannel> unixChannelType,
            Class<? extends Channel> outgoingUnixChannelType,
            int threads,
            ConnectionLimit limit,
            HeapPool heapPool,
            long unsentBytes) {
        this.acceptors = new ClosingEventLoopGroup(1, new DefaultThreadFactory("accept", true), ioHandlerFactory);
        this.clientLoops = newLoopGroup("client", threads, ioHandlerFactory);
        this.peerLoops = newLoopGroup("member", 1, ioHandlerFactory);
        this.channelType = channelType;
        this.outgoingChannelType = outgoingChannelType;
        this.unixChannelType = unixChannelType;
        this.outgoingUnixChannelType = outgoingUnixChannelType;
        this.handshakeExecutor = newHandshakePool("tls", threads);
        this.peerHandshakeExecutor = newHandshakePool("tls-member", 1);
        this.limit = limit;
        this.peerLimit = limit.forPeers();
        this.heapPool = heapPool;
        this.unsentBudget = new UnsentBudget(
                unsentBytes,
                HeapPlan.CURRENT.newShare(HeapPlan.Budget.CHUNKS),
                HeapPlan.CURRENT.newShare(HeapPlan.Budget.WAITING_REQUESTS),
                clientMemory.unsentRefusals());
        unsentBudget.attach(heapPool);
        limit.attach(heapPool);
        clientMemory.attach(heapPool);
        peerMemory.attach(heapPool);
    }

    private static EventLoopGroup newLoopGroup(String name, int threads, IoHandlerFactory ioHandlerFactory) {
        var loops = new ClosingEventLoopGroup(threads, new LoopThreadFactory(name), ioHandlerFactory);
        loops.forEach(loop -> loop.execute(() -> LoopThread.current().bindTo(loop)));
        return loops;
    }

    /// Creates a pool for TLS handshake tasks. Each connection has at most one task queued, so the connection limit
    /// bounds the queue.
    private static ThreadPoolExecutor newHandshakePool(String name, int threads) {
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
    public static EventLoops create() {
        return create(ConnectionLimit.ofProcess());
    }

    /// As [#create()], for a proxy that opens one outgoing connection for each one that it accepts.
    public static EventLoops forProxy() {
        return create(ConnectionLimit.ofProcess(2), HeapPlan.CURRENT.newProxyPool(), ClientMemory.PROXY_UNSENT_BYTES);
    }

    /// As [#create()], with the given connection limit.
    static EventLoops create(ConnectionLimit limit) {
        return create(limit, HeapPlan.CURRENT.newPool(), ClientMemory.UNSENT_BYTES);
    }

    private static EventLoops create(ConnectionLimit limit, HeapPool pool, long unsentBytes) {
        int threads = Runtime.getRuntime().availableProcessors();
        return Epoll.isAvailable()
                ? new EventLoops(
                        EpollIoHandler.newFactory(MAX_EVENTS, DefaultSelectStrategyFactory.INSTANCE),
                        EpollServerSocketChannel.class,
                        EpollSocketChannel.class,
                        EpollServerDomainSocketChannel.class,
                        EpollDomainSocketChannel.class,
                        threads,
                        limit,
                        pool,
                        unsentBytes)
                : new EventLoops(
                        NioIoHandler.newFactory(),
                        NioServerSocketChannel.class,
                        NioSocketChannel.class,
                        NioServerDomainSocketChannel.class,
                        NioDomainSocketChannel.class,
                        threads,
                        limit,
                        pool,
                        unsentBytes);
    }

    public EventLoopGroup acceptors() {
        return acceptors;
    }

    /// Returns the event loops for client connections.
    public EventLoopGroup clientLoops() {
        return clientLoops;
    }

    /// Returns the event loop for peer connections. It is separate so that heartbeats do not queue behind thousands
    /// of clients, which would make this member appear down.
    public EventLoopGroup peerLoops() {
        return peerLoops;
    }

    /// Returns the server channel type for a TCP or Unix socket address.
    public Class<? extends ServerChannel> channelType(SocketAddress address) {
        return address instanceof InetSocketAddress ? channelType : unixChannelType;
    }

    /// Returns the channel type for outgoing TCP connections.
    public Class<? extends Channel> outgoingChannelType() {
        return outgoingChannelType;
    }

    /// Makes the member's TCP connections to peers originate from an address. Call it before the first one is opened.
    public void setSourceAddress(InetAddress address) {
        sourceAddress = new InetSocketAddress(address, 0);
    }

    /// Returns the local address of outgoing connections, or null to let the system choose.
    public @Nullable InetSocketAddress sourceAddress() {
        return sourceAddress;
    }

    /// Returns this transport's `SO_REUSEPORT` option.
    public static ChannelOption<Boolean> reusePortOption() {
        return Epoll.isAvailable()
                ? UnixChannelOption.SO_REUSEPORT
                : NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT);
    }

    /// Returns the channel type for outgoing Unix socket connections.
    public Class<? extends Channel> outgoingUnixChannelType() {
        return outgoingUnixChannelType;
    }

    /// Returns this transport's address for a Unix socket path.
    public SocketAddress unixAddress(String path) {
        return Epoll.isAvailable() ? new DomainSocketAddress(path) : UnixDomainSocketAddress.of(path);
    }

    /// Returns this transport's options for the TCP keepalive idle time and probe interval, both in seconds.
    public static List<ChannelOption<Integer>> keepAliveOptions() {
        return Epoll.isAvailable()
                ? List.of(EpollChannelOption.TCP_KEEPIDLE, EpollChannelOption.TCP_KEEPINTVL)
                : List.of(
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL));
    }

    /// Returns the executor for TLS handshake tasks, which take a millisecond or more each and would stall an event
    /// loop.
    public Executor handshakeExecutor() {
        return handshakeExecutor;
    }

    /// Returns the executor for the TLS handshake tasks of peer connections. It is separate so that a client
    /// reconnect storm cannot delay the peer connections that serving those clients requires.
    public Executor peerHandshakeExecutor() {
        return peerHandshakeExecutor;
    }

    /// Returns the limit for non-peer ports, which counts the connections of all ports.
    public ConnectionLimit limit() {
        return limit;
    }

    /// Returns the limit for peer ports, which is higher so that peers can connect when clients cannot.
    public ConnectionLimit peerLimit() {
        return peerLimit;
    }

    /// Returns the budget for unsent responses, which all ports share.
    public UnsentBudget unsentBudget() {
        return unsentBudget;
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

    private static final class LoopThreadFactory extends DefaultThreadFactory {
        LoopThreadFactory(String name) {
            super(name, true);
        }

        @Override
        protected Thread newThread(Runnable task, String name) {
            return new LoopThread(threadGroup, task, name);
        }
    }

    /// An event loop thread. A batch is one pass over all readable connections.
    private static final class LoopThread extends FastThreadLocalThread implements BatchScope {
        /// Null until its first task has run.
        private @Nullable EventExecutor loop;

        LoopThread(@Nullable ThreadGroup group, Runnable task, String name) {
            super(group, task, name);
        }

        static LoopThread current() {
            return (LoopThread) Thread.currentThread();
        }

        void bindTo(EventExecutor executor) {
            loop = executor;
        }

        @Override
        public void deferToBatchEnd(Runnable action) {
            if (loop == null || loop.isShuttingDown()) {
                action.run();
            } else {
                loop.execute(action); // tasks run after the current pass over the connections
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
        var peerTermination = peerLoops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        clientLoops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
        peerTermination.awaitUninterruptibly(2, TimeUnit.SECONDS);
        handshakeExecutor.shutdown();
        peerHandshakeExecutor.shutdown();
    }
}
