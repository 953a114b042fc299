package dev.cetera.peer.rafthttp;

import dev.cetera.heap.HeapPlan;
import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.net.ConnectionGate;
import dev.cetera.node.spi.RestoreMismatch;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The state that all connections of the peer port share: the checks of a request's sender, and the limits on what is
/// received concurrently. Thread-safe.
final class HandlerContext {
    /// The limit on the total size of posted messages being received, including snapshot messages. Each message has
    /// its own limit too.
    static final long MAX_POSTED_BYTES = HeapPlan.CURRENT.bytes(HeapPlan.Budget.POSTED_MESSAGES);

    /// The maximum number of databases received concurrently. Each occupies a thread.
    private static final int MAX_DATABASES = 4;

    private final PeerTransport transport;

    /// The last foreign cluster ID that was logged for each member.
    private final Map<Long, String> explainedClusterIds = new ConcurrentHashMap<>();

    private final AtomicLong postedBytes = new AtomicLong();
    private final AtomicInteger activeDownloads = new AtomicInteger();
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final ConnectionGate startGate = new ConnectionGate(started);

    HandlerContext(PeerTransport transport) {
        this.transport = transport;
    }

    EarlyCalls earlyCalls() {
        return transport.earlyCalls();
    }

    /// Returns the gate that [#onStarted] opens.
    ConnectionGate startGate() {
        return startGate;
    }

    /// Called when the transport has its context and its peers.
    void onStarted() {
        started.complete(null);
    }

    /// Returns the transport's context, or null while the member is not running.
    @Nullable
    PeerContext peerContext() {
        return transport.peerContext();
    }

    @Nullable
    Peer peer(long id) {
        return transport.peer(id);
    }

    /// The result of checking that a request's sender has a compatible version and the same cluster ID.
    sealed interface Check {
        record Passed() implements Check {}

        record Rejected(String reason) implements Check {}

        /// A malformed version header, which no member sends.
        record Malformed() implements Check {}
    }

    Check check(HttpHeaders headers, PeerContext peerContext) {
        var serverVersion = Version.parse(headers.get(RequestFactory.SERVER_VERSION, "2.0.0"));
        var minClusterVersion = Version.parse(headers.get(RequestFactory.MIN_CLUSTER_VERSION, "2.0.0"));
        if (serverVersion == null || minClusterVersion == null) {
            return new Check.Malformed();
        }
        var name = headers.get(RequestFactory.SERVER_FROM, "");
        var release = peerContext.options().release().get();
        var versions = ": remote[" + name + "]=" + headers.get(RequestFactory.SERVER_VERSION, "2.0.0") + ", local="
                + release.text();
        if (!Feature.PEER_PROTOCOL.in(serverVersion)) {
            peerContext
                    .log()
                    .logMerged(
                            LogLevel.ERROR,
                            "request version incompatibility (remote version is too low" + versions + ")");
            return new Check.Rejected(PostResponse.INCOMPATIBLE_VERSION);
        }
        if (VersionPolicy.isTooNew(minClusterVersion.withoutPatch(), release)) {
            peerContext
                    .log()
                    .logMerged(
                            LogLevel.ERROR,
                            "request version incompatibility (local version is too low" + versions + ")");
            return new Check.Rejected(PostResponse.INCOMPATIBLE_VERSION);
        }
        var clusterId = Long.toHexString(peerContext.raftReceiver().clusterId());
        var remoteClusterId = headers.get(RequestFactory.CLUSTER_ID, "");
        if (!remoteClusterId.equals(clusterId)) {
            peerContext
                    .log()
                    .logMerged(
                            LogLevel.ERROR,
                            "request cluster ID mismatch (got " + remoteClusterId + " want " + clusterId + ")",
                            LogEvent.of("request cluster ID mismatch")
                                    .withId(
                                            "local-member-id",
                                            peerContext.raftReceiver().memberId())
                                    .with("local-member-cluster-id", clusterId)
                                    .with("remote-peer-cluster-id", remoteClusterId));
            explainMismatch(parseId(name), remoteClusterId, peerContext);
            return new Check.Rejected(PostResponse.CLUSTER_ID_MISMATCH);
        }
        return new Check.Passed();
    }

    /// Logs the remedy once if the sender is a member of this cluster that has another cluster ID. The sender may be
    /// etcd, which cannot name it.
    private void explainMismatch(@Nullable Long senderId, String remoteClusterId, PeerContext peerContext) {
        if (senderId != null
                && peer(senderId) != null
                && !remoteClusterId.equals(explainedClusterIds.put(senderId, remoteClusterId))) {
            peerContext
                    .log()
                    .logMerged("member " + Long.toHexString(senderId) + " has another cluster ID: "
                            + RestoreMismatch.REMEDY);
        }
    }

    /// Records the sender's URLs, so that this member can respond even if its membership lacks them.
    void recordSender(HttpHeaders headers) {
        var senderId = parseId(headers.get(RequestFactory.SERVER_FROM, ""));
        if (senderId != null) {
            recordSender(senderId, headers);
        }
    }

    void recordSender(long senderId, HttpHeaders headers) {
        var urls = headers.get(RequestFactory.PEER_URLS, "");
        if (!urls.isEmpty()) {
            transport.onAnnouncement(senderId, urls);
        }
    }

    /// Parses a hexadecimal member ID, and returns null if it is malformed.
    static @Nullable Long parseId(String hex) {
        if (!hex.matches("[0-9a-fA-F]{1,32}")) {
            return null;
        }
        try {
            return Long.parseUnsignedLong(hex, 16);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /// Reserves bytes for a posted message. Returns false if too many are already in flight.
    boolean tryReserve(int bytes) {
        if (postedBytes.addAndGet(bytes) > MAX_POSTED_BYTES) {
            postedBytes.addAndGet(-bytes);
            return false;
        }
        return true;
    }

    long postedBytes() {
        return postedBytes.get();
    }

    void release(int bytes) {
        postedBytes.addAndGet(-bytes);
    }

    boolean tryAcquireDatabase() {
        if (activeDownloads.incrementAndGet() > MAX_DATABASES) {
            activeDownloads.decrementAndGet();
            return false;
        }
        return true;
    }

    void releaseDatabase() {
        activeDownloads.decrementAndGet();
    }
}
