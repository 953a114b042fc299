package dev.cetera.peer.rafthttp;

import dev.cetera.logs.LogEvent;
import dev.cetera.logs.LogLevel;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The state that all connections of the peer port share: the checks of a request's sender, and the limits on what is
/// received concurrently. Thread-safe.
final class HandlerContext {
    /// The limit on the total size of posted messages being received, including snapshot messages. Each message has
    /// its own limit too.
    static final long MAX_POSTED_BYTES = 256L << 20;

    /// The maximum number of databases received concurrently. Each occupies a thread.
    private static final int MAX_DATABASES = 4;

    private final PeerTransport transport;
    private final AtomicLong postedBytes = new AtomicLong();
    private final AtomicInteger databases = new AtomicInteger();

    HandlerContext(PeerTransport transport) {
        this.transport = transport;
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

        record Refused(String why) implements Check {}

        /// A malformed version header, which no member sends.
        record Garbage() implements Check {}
    }

    Check check(HttpHeaders headers, PeerContext peerContext) {
        var server = Version.parse(headers.get(RequestFactory.SERVER_VERSION, "2.0.0"));
        var minCluster = Version.parse(headers.get(RequestFactory.MIN_CLUSTER_VERSION, "2.0.0"));
        if (server == null || minCluster == null) {
            return new Check.Garbage();
        }
        var name = headers.get(RequestFactory.SERVER_FROM, "");
        var release = peerContext.options().release().get();
        var versions = ": remote[" + name + "]=" + headers.get(RequestFactory.SERVER_VERSION, "2.0.0") + ", local="
                + release.text();
        if (!Feature.PEER_PROTOCOL.in(server)) {
            peerContext
                    .log()
                    .merged(
                            LogLevel.ERROR,
                            "request version incompatibility (remote version is too low" + versions + ")");
            return new Check.Refused(PostResponse.INCOMPATIBLE);
        }
        if (VersionPolicy.isTooNew(minCluster.withoutPatch(), release)) {
            peerContext
                    .log()
                    .merged(
                            LogLevel.ERROR,
                            "request version incompatibility (local version is too low" + versions + ")");
            return new Check.Refused(PostResponse.INCOMPATIBLE);
        }
        var clusterId = Long.toHexString(peerContext.inbound().clusterId());
        var theirs = headers.get(RequestFactory.CLUSTER_ID, "");
        if (!theirs.equals(clusterId)) {
            peerContext
                    .log()
                    .merged(
                            LogLevel.ERROR,
                            "request cluster ID mismatch (got " + theirs + " want " + clusterId + ")",
                            LogEvent.of("request cluster ID mismatch")
                                    .withId(
                                            "local-member-id",
                                            peerContext.inbound().memberId())
                                    .with("local-member-cluster-id", clusterId)
                                    .with("remote-peer-cluster-id", theirs));
            return new Check.Refused(PostResponse.OTHER_CLUSTER);
        }
        return new Check.Passed();
    }

    /// Records the sender's URLs, so that this member can respond even if its membership lacks them.
    void recordSender(HttpHeaders headers) {
        var from = id(headers.get(RequestFactory.SERVER_FROM, ""));
        if (from != null) {
            recordSender(from, headers);
        }
    }

    void recordSender(long from, HttpHeaders headers) {
        var urls = headers.get(RequestFactory.PEER_URLS, "");
        if (!urls.isEmpty()) {
            transport.onAnnouncement(from, urls);
        }
    }

    /// Parses a hexadecimal member ID, and returns null if it is malformed.
    static @Nullable Long id(String hex) {
        if (!hex.matches("[0-9a-fA-F]{1,32}")) {
            return null;
        }
        try {
            return Long.parseUnsignedLong(hex, 16);
        } catch (NumberFormatException tooLong) {
            return null;
        }
    }

    /// Reserves bytes for a posted message. Returns false if too many are already in flight.
    boolean take(int bytes) {
        if (postedBytes.addAndGet(bytes) > MAX_POSTED_BYTES) {
            postedBytes.addAndGet(-bytes);
            return false;
        }
        return true;
    }

    void release(int bytes) {
        postedBytes.addAndGet(-bytes);
    }

    boolean tryAcquireDatabase() {
        if (databases.incrementAndGet() > MAX_DATABASES) {
            databases.decrementAndGet();
            return false;
        }
        return true;
    }

    void releaseDatabase() {
        databases.decrementAndGet();
    }
}
