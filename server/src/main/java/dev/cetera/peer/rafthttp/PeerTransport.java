package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.heap.HeapPlan;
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
import java.time.Duration;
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
/// requests with 503, except that those for a stream wait.
///
/// Thread-safe; only [#close] blocks.
public final class PeerTransport implements RaftTransport, AutoCloseable {
    static final int MAX_REMOTE_URLS = 16;

    /// The maximum number of remotes. Any sender that knows the cluster ID can become one, and few are ever needed.
    private static final int MAX_REMOTES = 64;

    private static final long STOP_TIMEOUT_SECONDS = 2;

    private final EventLoops eventLoops;
    private final ClientTls tls;
    private final PeerOptions options;
    private final Metrics metrics;
    private final TimeSource time;
    private final MergeLogger log;
    private final MergeLogger serverLog;
    private final ExecutorService fileExecutor;
    private final Map<Long, Peer> peers = new ConcurrentHashMap<>();
    private final Map<Long, Remote> remotes = new ConcurrentHashMap<>();

    /// The header with each peer's URLs, from its latest request.
    private final Map<Long, String> announcedUrlHeaders = new ConcurrentHashMap<>();

    private final EarlyCalls earlyCalls;
    private final HandlerContext handlerContext;
    private volatile @Nullable PeerContext peerContext;

    @GuardedBy("this")
    private @Nullable Membership initialMembers;

    @GuardedBy("this")
    private List<Member> initialRemotes = List.of();

    @GuardedBy("this")
    private @Nullable Future<?> logSummaryTimer;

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
        fileExecutor = Executors.newCachedThreadPool(new DefaultThreadFactory("peer-file", true));
        earlyCalls = new EarlyCalls(time);
        handlerContext = new HandlerContext(this);
    }

    private long messageBytes() {
        long bytes = handlerContext.postedBytes();
        for (var peer : peers.values()) {
            bytes += peer.queuedBytes();
        }
        return bytes;
    }

    /// Connects to all members and starts accepting their connections. Called once.
    public synchronized void start(RaftReceiver receiver) {
        eventLoops.heapPool().add(HeapPlan.CURRENT.newShare(HeapPlan.Budget.PEER_MESSAGES), this::messageBytes);
        var messageReceiver = new MessageReceiver(receiver, log, serverLog, metrics);
        var dialer = Dialer.withSystemResolver(eventLoops, tls, Duration.ofNanos(options.dialTimeoutNanos()));
        peerContext = new PeerContext(receiver, options, metrics, time, log, dialer, messageReceiver, fileExecutor);
        logSummaryTimer = eventLoops
                .peerLoops()
                .next()
                .scheduleAtFixedRate(
                        () -> {
                            log.logRepeatCounts();
                            serverLog.logRepeatCounts();
                        },
                        1,
                        1,
                        TimeUnit.SECONDS);
        if (initialMembers != null) {
            updateMembers(initialMembers);
        }
        addRemotes(initialRemotes);
        handlerContext.onStarted();
    }

    /// Returns the handler for a new connection on the peer port. It belongs directly after the [HttpServerCodec]
    /// and before any aggregator. It serves the paths under `/raft`, passes all other requests on, and closes a
    /// connection that makes no progress for 5 s while the client should be sending or reading. The port therefore
    /// needs no HTTP/1.1 timeout of its own; a timeout after this handler would not see the streams and must not
    /// close them.
    ///
    /// [HttpServerCodec]: io.netty.handler.codec.http.HttpServerCodec
    public ChannelHandler newHandler() {
        return new RaftHandler(handlerContext, options.idleTimeoutNanos());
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
            fileExecutor.execute(() -> drop(snapshot));
        } catch (RejectedExecutionException e) {
            drop(snapshot);
        }
    }

    /// Discards a snapshot for an unknown peer and reports the failure.
    private void drop(OutgoingSnapshot snapshot) {
        try {
            snapshot.database().close();
        } catch (IOException e) {
            log.warning("failed to close an unsent database snapshot (" + e + ")");
        }
        var currentContext = peerContext;
        if (currentContext != null) {
            currentContext.raftReceiver().snapshotDelivered(snapshot.message().to(), false);
        }
    }

    @Override
    public synchronized void updateMembers(Membership membership) {
        var currentContext = peerContext;
        if (currentContext == null) {
            initialMembers = membership;
            return;
        }
        if (closed) {
            return;
        }
        Set<Long> removedIds = new LinkedHashSet<>(peers.keySet());
        for (var member : membership.members()) {
            removedIds.remove(member.id());
            if (member.id() != currentContext.raftReceiver().memberId()) {
                addOrUpdatePeer(member, currentContext);
            }
        }
        for (long id : removedIds) {
            announcedUrlHeaders.remove(id);
            var peer = peers.remove(id);
            if (peer != null) {
                peer.close();
                log.info("removed peer " + Long.toHexString(id));
            }
        }
        for (long id : membership.removed()) {
            var remote = remotes.remove(id);
            if (remote != null) {
                remote.close();
            }
        }
    }

    @GuardedBy("this")
    private void addOrUpdatePeer(Member member, PeerContext currentContext) {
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
                    new Peer(
                            member.id(),
                            urls,
                            currentContext,
                            eventLoops.peerLoops().next()));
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
    public synchronized void addRemotes(List<Member> members) {
        if (peerContext == null) {
            initialRemotes = List.copyOf(members);
            return;
        }
        for (var member : members) {
            addRemote(member.id(), member.peerUrls());
        }
    }

    @Override
    public List<Member> knownRemotes() {
        return remotes.values().stream().map(Remote::member).toList();
    }

    EarlyCalls earlyCalls() {
        return earlyCalls;
    }

    /// Reports that the peer port accepts connections.
    ///
    /// @param isLocal whether only this host can reach the member
    public void onListening(boolean isLocal) {
        earlyCalls.onListening(isLocal ? 0 : options.retryDelayNanos());
    }

    @Override
    public List<Member> earlyCallers(long clusterId, long memberId) {
        return earlyCalls.callers(clusterId, memberId);
    }

    @Override
    public boolean expectsEarlyCallers() {
        return earlyCalls.isIncomplete(eventLoops.peerLimit().hasAccepted());
    }

    @Override
    public List<String> announcedUrls(long member) {
        var urls = List.of(announcedUrlHeaders.getOrDefault(member, "").split(",", -1));
        return urls.size() > MAX_REMOTE_URLS || PeerUrl.parseAll(urls) == null ? List.of() : urls;
    }

    /// Records the URLs that the sender of a request has named, separated by commas.
    void onAnnouncement(long id, String peerUrls) {
        if (peers.containsKey(id)) {
            announcedUrlHeaders.put(id, peerUrls);
        } else {
            addRemote(id, List.of(peerUrls.split(",", -1)));
            var currentContext = peerContext;
            if (currentContext != null) {
                currentContext.raftReceiver().calledByUnlisted(id);
            }
        }
    }

    /// Adds a remote from a request's headers or a fetched member list. Does nothing if the ID is already a peer.
    /// A known remote gains the URLs: it may have moved, or announce others than those at which it is reached.
    synchronized void addRemote(long id, List<String> peerUrls) {
        var currentContext = peerContext;
        if (currentContext == null
                || closed
                || id == 0
                || id == currentContext.raftReceiver().memberId()) {
            return;
        }
        if (peers.containsKey(id) || currentContext.raftReceiver().membership().isRemoved(id)) {
            return;
        }
        var urls = PeerUrl.parseAll(peerUrls);
        var existingRemote = remotes.get(id);
        if (urls == null) {
            log.logMerged("rejected the peer URLs of " + Long.toHexString(id) + ": " + peerUrls);
        } else if (existingRemote != null) {
            var mergedUrls = Stream.concat(existingRemote.urls().stream(), urls.stream())
                    .distinct()
                    .toList();
            if (!existingRemote.urls().containsAll(urls) && mergedUrls.size() <= MAX_REMOTE_URLS) {
                remotes.put(
                        id,
                        new Remote(
                                id,
                                mergedUrls,
                                currentContext,
                                eventLoops.peerLoops().next()));
                existingRemote.close();
            }
        } else if (remotes.size() == MAX_REMOTES) {
            log.logMerged("rejected a new remote: the limit is " + MAX_REMOTES);
        } else {
            remotes.put(
                    id,
                    new Remote(id, urls, currentContext, eventLoops.peerLoops().next()));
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

    @Override
    public boolean supportsFailover(long member) {
        var peer = peers.get(member);
        return peer != null && peer.supportsFailover();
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
            if (logSummaryTimer != null) {
                logSummaryTimer.cancel(false);
            }
            peers.values().forEach(Peer::close);
            peers.clear();
            remotes.values().forEach(Remote::close);
            remotes.clear();
        }
        fileExecutor.shutdown();
        try {
            if (!fileExecutor.awaitTermination(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                var _ = fileExecutor.shutdownNow();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
