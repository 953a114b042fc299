package dev.cetera.peer.rafthttp;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.cluster.Member;
import dev.cetera.loop.TimeSource;
import dev.cetera.peer.client.PeerUrl;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// The requests for a stream that arrive before the member has started. Through them, a member without data learns that
/// a cluster expects it. Thread-safe.
final class EarlyCalls {
    private static final int MAX_CALLS = 16;

    /// The redial intervals for which the port listens.
    private static final int INTERVALS = 3;

    /// The time that a connection gets for its request. The first TLS handshake of a JVM is slow.
    private static final long REQUEST_NANOS = TimeUnit.SECONDS.toNanos(2);

    private record Call(long clusterId, long to, Member from) {}

    private final TimeSource time;

    @GuardedBy("this")
    private final Set<Call> calls = new LinkedHashSet<>();

    @GuardedBy("this")
    private long listeningSinceNanos;

    @GuardedBy("this")
    private long redialNanos;

    EarlyCalls(TimeSource time) {
        this.time = time;
        this.listeningSinceNanos = time.nanos();
    }

    /// Starts the time in which calls are expected.
    ///
    /// @param intervalNanos the interval in which peers dial; 0 not to wait for that
    synchronized void onListening(long intervalNanos) {
        listeningSinceNanos = time.nanos();
        redialNanos = intervalNanos;
    }

    /// Records a request, unless it is malformed.
    synchronized void add(HttpHeaders headers) {
        var clusterId = HandlerContext.parseId(headers.get(RequestFactory.CLUSTER_ID, ""));
        var to = HandlerContext.parseId(headers.get(RequestFactory.RAFT_TO, ""));
        var from = HandlerContext.parseId(headers.get(RequestFactory.SERVER_FROM, ""));
        var urls = List.of(headers.get(RequestFactory.PEER_URLS, "").split(",", -1));
        if (clusterId != null
                && to != null
                && from != null
                && urls.size() <= PeerTransport.MAX_REMOTE_URLS
                && PeerUrl.parseAll(urls) != null
                && calls.size() < MAX_CALLS) {
            calls.add(new Call(clusterId, to, Member.of(from, urls, "")));
        }
    }

    synchronized List<Member> callers(long clusterId, long memberId) {
        return calls.stream()
                .filter(call -> call.clusterId == clusterId && call.to == memberId)
                .map(Call::from)
                .toList();
    }

    /// Returns whether it is too early to conclude that no peer dials this port.
    synchronized boolean isIncomplete(boolean hasConnection) {
        long limitNanos = hasConnection && calls.isEmpty() ? REQUEST_NANOS : INTERVALS * redialNanos;
        return time.nanos() - listeningSinceNanos < limitNanos;
    }
}
