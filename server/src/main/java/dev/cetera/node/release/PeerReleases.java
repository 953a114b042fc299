package dev.cetera.node.release;

import dev.cetera.apply.ReleaseSource;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Membership;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.version.Feature;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tracks the release of every other member.
///
/// A member changes its release only by restarting, which ends its connections. So `/version` is requested once per
/// connection, and the last response stays in force while a member is down.
///
/// Thread-safe. No method blocks.
public final class PeerReleases implements ReleaseSource {
    /// The delay before repeating a request that failed or that returned a cluster version different from ours.
    private static final long RETRY_NANOS = 1_000_000_000L;

    /// The placeholder connection time of a member that is not in this member's log yet.
    private static final long REMOTE = 0;

    /// A request to one member.
    ///
    /// @param connection when the member became reachable
    /// @param cluster this member's cluster version when the request was sent
    /// @param completion never fails
    private record Query(long connection, @Nullable Version cluster, CompletableFuture<Completion> completion) {}

    /// The result of a query.
    ///
    /// @param settled whether the response stays valid until the connection or the cluster version changes
    private record Completion(boolean settled, long nanos) {}

    private final long memberId;
    private final Supplier<Membership> members;
    private final LongSupplier leader;
    private final RaftTransport transport;
    private final PeerClient client;
    private final TimeSource time;
    private final boolean forcedAlone;
    private final Runnable onResponse;
    private final Map<Long, Query> queries = new ConcurrentHashMap<>();
    private final Map<Long, PeerClient.Versions> responses = new ConcurrentHashMap<>();

    /// Creates the tracker.
    ///
    /// @param forcedAlone whether the operator has declared the other members lost
    /// @param onResponse runs after each request, including a failed one
    public PeerReleases(
            long memberId,
            Supplier<Membership> members,
            LongSupplier leader,
            RaftTransport transport,
            PeerClient client,
            TimeSource time,
            boolean forcedAlone,
            Runnable onResponse) {
        this.memberId = memberId;
        this.members = members;
        this.leader = leader;
        this.transport = transport;
        this.client = client;
        this.time = time;
        this.forcedAlone = forcedAlone;
        this.onResponse = onResponse;
    }

    /// Queries the connected members whose last response is out of date. The future completes when all connected
    /// members have responded or failed; it never fails.
    public CompletableFuture<Void> refresh() {
        var now = members.get();
        var pending = new ArrayList<CompletableFuture<?>>();
        for (var member : now.members()) {
            var connection = transport.activeSince(member.id());
            if (member.id() != memberId && connection.isPresent()) {
                pending.add(query(member, connection.getAsLong()));
            }
        }
        queries.keySet().removeIf(now::isRemoved);
        responses.keySet().removeIf(now::isRemoved);
        return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new));
    }

    private synchronized CompletableFuture<Completion> query(Member member, long connection) {
        var cluster = members.get().version();
        var last = queries.get(member.id());
        if (last != null && isCurrent(last, connection, cluster)) {
            return last.completion();
        }
        var query = new Query(connection, cluster, new CompletableFuture<>());
        queries.put(member.id(), query);
        var _ = client.versions(withAnnouncedUrls(member)).whenComplete((response, _) -> {
            if (response != null && query.equals(queries.get(member.id()))) {
                responses.put(member.id(), response);
            }
            boolean settled = response != null
                    && connection != REMOTE
                    && Objects.equals(Version.parse(response.cluster()), cluster);
            query.completion().complete(new Completion(settled, time.nanos()));
            onResponse.run();
        });
        return query.completion();
    }

    /// An entry may wait for the release of a member whose move follows it in the log.
    private Member withAnnouncedUrls(Member member) {
        var urls = Stream.concat(member.peerUrls().stream(), transport.announcedUrls(member.id()).stream())
                .distinct()
                .toList();
        return new Member(member.id(), urls, member.name(), member.clientUrls(), member.learner());
    }

    private boolean isCurrent(Query query, long connection, @Nullable Version cluster) {
        if (query.connection() != connection || !Objects.equals(query.cluster(), cluster)) {
            return false;
        }
        if (!query.completion().isDone()) {
            return true;
        }
        var completion = query.completion().join();
        return completion.settled() || time.nanos() - completion.nanos() < RETRY_NANOS;
    }

    /// Requests the reports of the connected members, bypassing the cache. The future never fails.
    ///
    /// @param own this member's report
    /// @return the reports of this member and of all others that respond, by member ID
    public CompletableFuture<Map<Long, PeerClient.Versions>> fetchAll(PeerClient.Versions own) {
        var fetched =
                new ConcurrentHashMap<>(Map.of(memberId, own.withCertificateRejection(client.certificateRejection())));
        var requests = members.get().members().stream()
                .filter(member -> member.id() != memberId
                        && transport.activeSince(member.id()).isPresent())
                .map(member -> client.versions(member).thenAccept(versions -> fetched.put(member.id(), versions)))
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(requests).handle((_, _) -> fetched);
    }

    /// Returns the lowest release that the etcd members last reported, or null if none is known.
    public @Nullable Version lowestEtcd() {
        return lowest(reports(members.get().members()).map(PeerClient.Versions::etcdRelease));
    }

    /// Returns whether the last reported release of any etcd member has a feature.
    public boolean anyEtcdHas(Feature feature) {
        return reports(members.get().members()).anyMatch(report -> feature.in(report.etcdRelease()));
    }

    /// Returns the version whose features may be proposed: the cluster version or, while that is undecided, the
    /// lowest of the presented release and those of the etcd members.
    public Version usableVersion(Version presented) {
        var cluster = members.get().version();
        if (cluster != null && VersionPolicy.isDecided(cluster)) {
            return cluster;
        }
        var etcd = lowestEtcd();
        return VersionPolicy.commonVersion(etcd == null ? List.of(presented) : List.of(presented, etcd));
    }

    /// Returns the release of the etcd member that proposed the entry, because its client gets that result, or else
    /// the lowest etcd release in the cluster. If no etcd member is known, a majority or the leader must confirm
    /// that there is none.
    @Override
    public @Nullable Version releaseFor(long requestId, Version fallback) {
        if (!refresh().isDone()) {
            return null;
        }
        var now = members.get();
        var sources = new ArrayList<>(now.members());
        if (!hasEnoughReports(now)) {
            // The membership at an old entry may consist of members that have left.
            var remotes = transport.knownRemotes();
            if (!remotes.stream().map(remote -> query(remote, REMOTE)).toList().stream()
                    .allMatch(CompletableFuture::isDone)) {
                return null;
            }
            sources.addAll(remotes);
            if (reports(remotes).findAny().isEmpty() && lowestEtcd() == null) {
                return null;
            }
        }
        if (reports(sources).anyMatch(report -> clusterVersionChanged(report, now.version()))) {
            return fallback;
        }
        var proposers =
                sources.stream().filter(member -> isProposer(member, requestId)).toList();
        return Stream.of(
                        lowest(reports(proposers).map(PeerClient.Versions::etcdRelease)),
                        lowest(reports(sources).map(PeerClient.Versions::etcdRelease)),
                        lowest(reports(sources).map(report -> Version.parse(report.peersEtcd()))))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(fallback);
    }

    private boolean hasEnoughReports(Membership now) {
        var voters = now.confState().voters();
        long known = voters.stream()
                .filter(id -> id == memberId || responses.containsKey(id))
                .count();
        long leaderId = leader.getAsLong();
        return forcedAlone
                || known > voters.size() / 2
                || (now.member(leaderId) != null && responses.containsKey(leaderId));
    }

    /// Returns whether the cluster version has changed since the entry. If so, the current releases do not apply to it.
    private static boolean clusterVersionChanged(PeerClient.Versions report, @Nullable Version atEntry) {
        var reported = Version.parse(report.cluster());
        return VersionPolicy.isDecided(atEntry)
                && VersionPolicy.isDecided(reported)
                && !Objects.equals(reported, atEntry);
    }

    /// Returns whether a member proposed a request. A request ID begins with the low 16 bits of its proposer's ID.
    private static boolean isProposer(Member member, long requestId) {
        return (short) member.id() == (short) (requestId >>> 48);
    }

    private Stream<PeerClient.Versions> reports(List<Member> of) {
        return of.stream().flatMap(member -> Stream.ofNullable(responses.get(member.id())));
    }

    private static @Nullable Version lowest(Stream<@Nullable Version> releases) {
        var known = releases.<Version>flatMap(Stream::ofNullable).toList();
        return known.isEmpty() ? null : VersionPolicy.lowest(known);
    }
}
