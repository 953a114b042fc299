package dev.cetera.net;

import dev.cetera.loop.BatchScope;
import dev.cetera.memory.ClientMemory;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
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
import java.util.concurrent.atomic.AtomicLong;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/// The event loops of a member's listeners: one per processor for clients, and one for peers. Uses Linux epoll if its
/// native library is available, and the JDK's selectors otherwise. Thread-safe.
public final class EventLoops implements AutoCloseable {
    private static final long IDLE_SECONDS = 60;

    /// Connections that a loop looks after before it asks again which need it. Thousands may be closed at once,
    /// and are not to keep the others waiting until the last of them is done with.
    private static final int MOST_EVENTS = 128;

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
    private final ClientMemory peerMemory = ClientMemory.ofHeap();
    private volatile @Nullable InetSocketAddress source;

    EventLoops(
            IoHandlerFactory io,
            Class<? extends ServerChannel> channelType,
            Class<? extends Channel> outgoingType,
            Class<? extends ServerChannel> fileChannelType,
            Class<? extends Channel> outgoingFileType,
            int threads,
            ConnectionLimit limit) {
        this.acceptors = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("accept", true), io);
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
    }

    private static EventLoopGroup loops(String name, int threads, IoHandlerFactory io) {
        var loops = new MultiThreadIoEventLoopGroup(threads, new Workers(name), io);
        loops.forEach(loop -> loop.execute(() -> Worker.ofThisThread().drives(loop)));
        return loops;
    }

    /// For handshakes. A connection has one task at a time there, so connections bound the queue.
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

    /// A transport with one event loop a processor for clients: nothing on them blocks, so more would only switch.
    public static EventLoops best() {
        return best(ConnectionLimit.ofProcess());
    }

    /// The same for a proxy that opens one outgoing connection for each that it accepts.
    public static EventLoops forProxy() {
        return best(ConnectionLimit.ofProcess().halved());
    }

    /// As above, for other connections than the process may have.
    static EventLoops best(ConnectionLimit limit) {
        int threads = Runtime.getRuntime().availableProcessors();
        return Epoll.isAvailable()
                ? new EventLoops(
                        EpollIoHandler.newFactory(MOST_EVENTS, DefaultSelectStrategyFactory.INSTANCE),
                        EpollServerSocketChannel.class,
                        EpollSocketChannel.class,
                        EpollServerDomainSocketChannel.class,
                        EpollDomainSocketChannel.class,
                        threads,
                        limit)
                : new EventLoops(
                        NioIoHandler.newFactory(),
                        NioServerSocketChannel.class,
                        NioSocketChannel.class,
                        NioServerDomainSocketChannel.class,
                        NioDomainSocketChannel.class,
                        threads,
                        limit);
    }

    public EventLoopGroup acceptors() {
        return acceptors;
    }

    /// For connections of clients.
    public EventLoopGroup workers() {
        return workers;
    }

    /// For connections from and to other members, which would take this one for gone if a heartbeat had to wait
    /// until thousands of clients have had their turn.
    public EventLoopGroup members() {
        return members;
    }

    /// Of an address to listen at, a socket's file or an internet address.
    public Class<? extends ServerChannel> channelType(SocketAddress address) {
        return address instanceof InetSocketAddress ? channelType : fileChannelType;
    }

    /// Of connections that this member opens.
    public Class<? extends Channel> outgoingType() {
        return outgoingType;
    }

    /// Makes the member's TCP connections to peers originate from an address. Call it before the first one is opened.
    public void dialFrom(InetAddress address) {
        source = new InetSocketAddress(address, 0);
    }

    /// The local address of connections that this member opens, or null to let the system choose.
    public @Nullable InetSocketAddress source() {
        return source;
    }

    /// `SO_REUSEPORT`, for channels of this transport.
    public static ChannelOption<Boolean> reusePort() {
        return Epoll.isAvailable()
                ? UnixChannelOption.SO_REUSEPORT
                : NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT);
    }

    /// Of connections that this member opens to a socket's file.
    public Class<? extends Channel> outgoingFileType() {
        return outgoingFileType;
    }

    /// The address of a socket's file.
    public SocketAddress file(String path) {
        return Epoll.isAvailable() ? new DomainSocketAddress(path) : UnixDomainSocketAddress.of(path);
    }

    /// When silent internet connections are probed, and how often: options in seconds, for channels of this
    /// transport.
    public static List<ChannelOption<Integer>> probing() {
        return Epoll.isAvailable()
                ? List.of(EpollChannelOption.TCP_KEEPIDLE, EpollChannelOption.TCP_KEEPINTVL)
                : List.of(
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE),
                        NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL));
    }

    /// For what TLS has to compute in a handshake, a millisecond or more at a time: on an event loop it would
    /// hold up everybody else there.
    public Executor handshakes() {
        return handshakes;
    }

    /// The same for connections from and to other members: without them clients that come back all at once could
    /// ask for nothing.
    public Executor membersHandshakes() {
        return membersHandshakes;
    }

    /// Of the connections of all ports, as far as those for others than members are concerned.
    public ConnectionLimit limit() {
        return limit;
    }

    /// The same for ports of members, which may still come when no others may.
    public ConnectionLimit membersLimit() {
        return membersLimit;
    }

    /// Bytes of answers that gRPC holds for their clients, on all ports.
    public AtomicLong unsent() {
        return unsent;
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

    /// The thread of an event loop. Its round are all connections that have something to read.
    private static final class Worker extends FastThreadLocalThread implements BatchScope {
        /// Null until its first task has run.
        private @Nullable EventExecutor loop;

        Worker(@Nullable ThreadGroup group, Runnable work, String name) {
            super(group, work, name);
        }

        static Worker ofThisThread() {
            return (Worker) Thread.currentThread();
        }

        void drives(EventExecutor its) {
            loop = its;
        }

        @Override
        public void atItsEnd(Runnable what) {
            if (loop == null || loop.isShuttingDown()) {
                what.run();
            } else {
                loop.execute(what); // tasks have their turn when the connections have had theirs
            }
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
