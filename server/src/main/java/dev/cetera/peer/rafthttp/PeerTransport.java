package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.net.EventLoops;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.peer.client.Dialer;
import dev.cetera.peer.client.PeerUrl;
import dev.cetera.raft.Message;
import dev.cetera.tls.ClientTls;
import io.netty.channel.ChannelHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One member's side of the peer protocol. It is created before the member, which takes it as a dependency, and accepts
/// inbound traffic from [#start] on. Until then it only records members and remotes, drops messages, and responds to
/// requests with 503.
///
/// Thread-safe; only [#close] blocks.
public final class PeerTransport implements RaftTransport, AutoCloseable {
    private static final int MAX_REMOTE_URLS = 16;

    /// The maximum number of remotes. Any sender that knows the cluster ID can become one, and few are ever needed.
    private static final int MAX_REMOTES = 64;

    private static final long STOP_SECONDS = 2;

    private final EventLoops eventLoops;
    private final ClientTls tls;
    private final PeerOptions options;
    private final Metrics metrics;
    private final TimeSource time;
    private final MergeLogger log;
    private final MergeLogger serverLog;
    private final ExecutorService files;
    private final Map<Long, Peer> peers = new ConcurrentHashMap<>();
    private final Map<Long, Remote> remotes = new ConcurrentHashMap<>();

    /// The header with each peer's URLs, from its latest request.
    private final Map<Long, String> announced = new ConcurrentHashMap<>();

    private final HandlerContext context;
    private volatile @Nullable PeerContext peerContext;

    @GuardedBy("this")
    private @Nullable Membership initialMembers;

    @GuardedBy("this")
    private List<Member> initialRemotes = List.of();

    @GuardedBy("this")
    private @Nullable Future<?> summaries;

    @GuardedBy("this")
    private boolean closed;

    /// Creates a transport that is not yet started.
    ///
    /// @param eventLoops the event loops of all connections; their owner closes them after this transport
    /// @param tls the TLS settings for `https` and `unixs` URLs
    public PeerTransport(EventLoops eventLoops, ClientTls tls, PeerOptions options, Metrics metrics, TimeSource time) {
        this.eventLoops = eventLoops;
        this.tls = tls;
        this.options = options;
        this.metrics = metrics;
        this.time = time;
        log = new MergeLogger("rafthttp", time, options.release());
        serverLog = new MergeLogger("etcdserver", time, options.release());
        files = Executors.newCachedThreadPool(new DefaultThreadFactory("peer-file", true));
        context = new HandlerContext(this);
    }

    /// Connects to all members and starts accepting their connections. Called once.
    public synchronized void start(RaftReceiver receiver) {
        var messageReceiver = new MessageReceiver(receiver, log, serverLog, metrics);
        var dialer = new Dialer(eventLoops, tls, options.dialNanos(), InetAddress::getAllByName, files);
        peerContext = new PeerContext(receiver, options, metrics, time, log, dialer, messageReceiver, files);
        summaries = eventLoops
                .members()
                .next()
                .scheduleAtFixedRate(
                        () -> {
                            log.summarise();
                            serverLog.summarise();
                        },
                        1,
                        1,
                        TimeUnit.SECONDS);
        if (initialMembers != null) {
            members(initialMembers);
        }
        remotes(initialRemotes);
    }

    /// Returns the handler for a new connection on the peer port. It belongs directly after the [HttpServerCodec]
    /// and before any aggregator. It serves the paths under `/raft`, passes all other requests on, and closes a
    /// connection that makes no progress for 5 s while the client should be sending or reading. The port therefore
    /// needs no HTTP/1.1 timeout of its own; a timeout after this handler would not see the streams and must not
    /// close them.
    ///
    /// [HttpServerCodec]: io.netty.handler.codec.http.HttpServerCodec
    public ChannelHandler newHandler() {
        return new RaftHandler(context, options.silenceNanos());
    }

    @Override
    public void send(List<Message> messages) {
        for (var message : messages) {
            if (message instanceof Message.InstallSnapshot) {
                throw new IllegalArgumentException("a snapshot cannot be sent as a plain message: " + message);
            }
            var peer = peers.get(message.to());
            if (peer != null) {
                peer.send(message);
                continue;
            }
            var remote = remotes.get(message.to());
            if (remote != null) {
                remote.send(message);
            }
        }
        peers.values().forEach(Peer::wake);
        remotes.values().forEach(Remote::wake);
    }

    @Override
    public void sendSnapshot(OutgoingSnapshot snapshot) {
        var peer = peers.get(snapshot.message().to());
        if (peer != null) {
            peer.sendSnapshot(snapshot);
            return;
        }
        try {
            files.execute(() -> drop(snapshot));
        } catch (RejectedExecutionException stopped) {
            drop(snapshot);
        }
    }

    /// Discards a snapshot for an unknown peer and reports the failure.
    private void drop(OutgoingSnapshot snapshot) {
        try {
            snapshot.database().close();
        } catch (IOException failed) {
            log.warning("failed to close an unsent database snapshot (" + failed + ")");
        }
        var current = peerContext;
        if (current != null) {
            current.inbound().snapshotDelivered(snapshot.message().to(), false);
        }
    }

    @Override
    public synchronized void members(Membership now) {
        var current = peerContext;
        if (current == null) {
            initialMembers = now;
            return;
        }
        if (closed) {
            return;
        }
        Set<Long> removedIds = new LinkedHashSet<>(peers.keySet());
        for (var member : now.members()) {
            removedIds.remove(member.id());
            if (member.id() != current.inbound().memberId()) {
                add(member, current);
            }
        }
        for (long id : removedIds) {
            announced.remove(id);
            var peer = peers.remove(id);
            if (peer != null) {
                peer.close();
                log.info("removed peer " + Long.toHexString(id));
            }
        }
        for (long id : now.removed()) {
            var remote = remotes.remove(id);
            if (remote != null) {
                remote.close();
            }
        }
    }

    @GuardedBy("this")
    private void add(Member member, PeerContext current) {
        var idText = Long.toHexString(member.id());
        List<PeerUrl> urls = new ArrayList<>();
        var parsed = PeerUrl.parseAll(member.peerUrls());
        if (parsed == null) {
            log.error("peer " + idText + " has no usable peer URLs: " + member.peerUrls());
        } else {
            urls.addAll(parsed);
        }
        var peer = peers.get(member.id());
        if (peer == null) {
            peers.put(
                    member.id(),
                    new Peer(member.id(), urls, current, eventLoops.members().next()));
            log.info("added peer " + idText);
        } else if (!peer.urls().equals(urls)) {
            peer.update(urls);
            log.info("updated peer " + idText);
        }
        var remote = remotes.remove(member.id());
        if (remote != null) {
            remote.close();
        }
    }

    @Override
    public synchronized void remotes(List<Member> others) {
        if (peerContext == null) {
            initialRemotes = List.copyOf(others);
            return;
        }
        for (var other : others) {
            addRemote(other.id(), other.peerUrls());
        }
    }

    @Override
    public List<Member> knownRemotes() {
        return remotes.values().stream().map(Remote::member).toList();
    }

    @Override
    public List<String> announcedUrls(long member) {
        var urls = List.of(announced.getOrDefault(member, "").split(",", -1));
        return urls.size() > MAX_REMOTE_URLS || PeerUrl.parseAll(urls) == null ? List.of() : urls;
    }

    /// Records the URLs that the sender of a request has named, separated by commas.
    void onAnnouncement(long id, String peerUrls) {
        if (peers.containsKey(id)) {
            announced.put(id, peerUrls);
        } else {
            addRemote(id, List.of(peerUrls.split(",", -1)));
        }
    }

    /// Adds a remote from a request's headers or a fetched member list. Does nothing if the ID is already a peer.
    /// A known remote gains the URLs: it may have moved, or announce others than those at which it is reached.
    synchronized void addRemote(long id, List<String> peerUrls) {
        var current = peerContext;
        if (current == null || closed || id == 0 || id == current.inbound().memberId()) {
            return;
        }
        if (peers.containsKey(id) || current.inbound().membership().isRemoved(id)) {
            return;
        }
        var urls = PeerUrl.parseAll(peerUrls);
        var known = remotes.get(id);
        if (urls == null) {
            log.merged("rejected the peer URLs of " + Long.toHexString(id) + ": " + peerUrls);
        } else if (known != null) {
            var all = Stream.concat(known.urls().stream(), urls.stream())
                    .distinct()
                    .toList();
            if (!known.urls().containsAll(urls) && all.size() <= MAX_REMOTE_URLS) {
                remotes.put(
                        id, new Remote(id, all, current, eventLoops.members().next()));
                known.close();
            }
        } else if (remotes.size() == MAX_REMOTES) {
            log.merged("rejected a new remote: the limit is " + MAX_REMOTES);
        } else {
            remotes.put(id, new Remote(id, urls, current, eventLoops.members().next()));
        }
    }

    @Override
    public OptionalLong activeSince(long member) {
        var peer = peers.get(member);
        return peer == null ? OptionalLong.empty() : peer.activeSince();
    }

    @Override
    public boolean receivesFrom(long member) {
        var peer = peers.get(member);
        return peer != null && peer.isReceiving();
    }

    @Nullable
    Peer peer(long id) {
        return peers.get(id);
    }

    /// Returns the shared context, or null before [#start] and after [#close].
    @Nullable
    PeerContext peerContext() {
        return peerContext;
    }

    /// Closes all connections. Later requests are rejected.
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            peerContext = null;
            if (summaries != null) {
                summaries.cancel(false);
            }
            peers.values().forEach(Peer::close);
            peers.clear();
            remotes.values().forEach(Remote::close);
            remotes.clear();
        }
        files.shutdown();
        try {
            if (!files.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
                var _ = files.shutdownNow();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
