package dev.cetera.node.failover;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.node.Availability;
import dev.cetera.node.spi.PeerClient;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Asks the other voters at their client URLs whether they serve, while this member has no leader. On the peer port, a
/// member that is cut off cannot be told from an outage of the whole peer network. In such an outage a load balancer
/// drops every member, so a client that is sent away has nowhere to go.
///
/// Guarded by its own lock.
public final class PeerSurvey {
    private static final long INTERVAL_NANOS = 500_000_000;

    /// What is known about one peer.
    enum Result {
        /// Its client URL does not respond either.
        UNKNOWN,
        SERVING,
        /// It responds but completes no linearizable read, or has not had the time to respond.
        NOT_SERVING
    }

    private static final class Query {
        Result result = Result.NOT_SERVING;
        boolean hasResponded;
        boolean isInFlight;
        long startNanos;
    }

    private final long self;
    private final PeerClient peers;
    private final long electionNanos;
    private final Map<Long, Query> queries = new HashMap<>();

    PeerSurvey(long self, PeerClient peers, long electionNanos) {
        this.self = self;
        this.peers = peers;
        this.electionNanos = electionNanos;
    }

    synchronized Result resultOf(long peer) {
        var query = queries.get(peer);
        return query == null ? Result.UNKNOWN : query.result;
    }

    /// Sends the queries that are due. Not for the raft loop, because the first may read TLS files.
    public void tick(Availability.State state, Membership membership, long nowNanos) {
        var own = membership.member(self);
        if (own == null || state == Availability.State.SERVING || state == Availability.State.DISK_STALLED) {
            clear();
            return;
        }
        for (var member : membership.members()) {
            // A URL that both advertise, such as the default, may lead to this member.
            var urls = member.clientUrls().stream()
                    .filter(url -> !own.clientUrls().contains(url))
                    .toList();
            var query = member.learner() || urls.isEmpty() ? null : beginIfDue(member, nowNanos);
            if (query != null) {
                var _ = peers.isServing(urls, () -> onResponse(query))
                        .whenComplete((isServing, _) -> onEnd(query, isServing));
            }
        }
    }

    private synchronized void clear() {
        queries.clear();
    }

    private synchronized @Nullable Query beginIfDue(Member member, long nowNanos) {
        var query = queries.get(member.id());
        if (query == null) {
            query = new Query();
            queries.put(member.id(), query);
        } else if (query.isInFlight || nowNanos - query.startNanos < INTERVAL_NANOS) {
            if (query.isInFlight && nowNanos - query.startNanos >= electionNanos) {
                query.result = query.hasResponded ? Result.NOT_SERVING : Result.UNKNOWN;
            }
            return null;
        }
        query.isInFlight = true;
        query.hasResponded = false;
        query.startNanos = nowNanos;
        return query;
    }

    private synchronized void onResponse(Query query) {
        query.hasResponded = true;
    }

    private synchronized void onEnd(Query query, @Nullable Boolean isServing) {
        query.isInFlight = false;
        if (isServing == null) {
            query.result = Result.UNKNOWN;
        } else {
            query.result = isServing ? Result.SERVING : Result.NOT_SERVING;
        }
    }
}
