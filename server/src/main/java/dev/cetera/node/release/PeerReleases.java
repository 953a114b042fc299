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
    private static final long REMOTE_SINCE_NANOS = 0;

    /// A request to one member.
    ///
    /// @param connectedSince when the member became reachable
    /// @param clusterVersion this member's cluster version when the request was sent
    /// @param completion never fails
    private record Query(
            long connectedSince, @Nullable Version clusterVersion, CompletableFuture<Completion> completion) {}

    /// The result of a query.
    ///
    /// @param isFinal whether the response stays valid until the connection or the cluster version changes
    private record Completion(boolean isFinal, long nanos) {}

    private final long memberId;
    private final Supplier<Membership> members;
    private final LongSupplier leader;
    private final RaftTransport transport;
    private final PeerClient client;
    private final TimeSource time;
    private final boolean forcedNewCluster;
    private final Runnable onResponse;
    private final Map<Long, Query> queries = new ConcurrentHashMap<>();
    private final Map<Long, PeerClient.Versions> responses = new ConcurrentHashMap<>();

    /// Creates the tracker.
    ///
    /// @param forcedNewCluster whether the operator has declared the other members lost
    /// @param onResponse runs after each request, including a failed one
    public PeerReleases(
            long memberId,
            Supplier<Membership> members,
            LongSupplier leader,
            RaftTransport transport,
            PeerClient client,
            TimeSource time,
            boolean forcedNewCluster,
            Runnable onResponse) {
        this.memberId = memberId;
        this.members = members;
        this.leader = leader;
        this.transport = transport;
        this.client = client;
        this.time = time;
        this.forcedNewCluster = forcedNewCluster;
        this.onResponse = onResponse;
    }

    /// Queries the connected members whose last response is out of date. The future completes when all connected
    /// members have responded or failed; it never fails.
    public CompletableFuture<Void> refresh() {
        var membership = members.get();
        var pending = new ArrayList<CompletableFuture<?>>();
        for (var member : membership.members()) {
            var connectedSince = transport.activeSince(member.id());
            if (member.id() != memberId && connectedSince.isPresent()) {
                pending.add(query(member, connectedSince.getAsLong()));
            }
        }
        queries.keySet().removeIf(membership::isRemoved);
        responses.keySet().removeIf(membership::isRemoved);
        return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new));
    }

    private synchronized CompletableFuture<Completion> query(Member member, long connectedSince) {
        var clusterVersion = members.get().version();
        var lastQuery = queries.get(member.id());
        if (lastQuery != null && isCurrent(lastQuery, connectedSince, clusterVersion)) {
            return lastQuery.completion();
        }
        var query = new Query(connectedSince, clusterVersion, new CompletableFuture<>());
        queries.put(member.id(), query);
        var _ = client.versions(withAnnouncedUrls(member)).whenComplete((response, _) -> {
            if (response != null && query.equals(queries.get(member.id()))) {
                responses.put(member.id(), response);
            }
            boolean isFinal = response != null
                    && connectedSince != REMOTE_SINCE_NANOS
                    && Objects.equals(Version.parse(response.cluster()), clusterVersion);
            query.completion().complete(new Completion(isFinal, time.nanos()));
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

    private boolean isCurrent(Query query, long connectedSince, @Nullable Version clusterVersion) {
        if (query.connectedSince() != connectedSince || !Objects.equals(query.clusterVersion(), clusterVersion)) {
            return false;
        }
        if (!query.completion().isDone()) {
            return true;
        }
        var completion = query.completion().join();
        return completion.isFinal() || time.nanos() - completion.nanos() < RETRY_NANOS;
    }

    /// Requests the reports of the connected members, bypassing the cache. The future never fails.
    ///
    /// @param ownVersions this member's report
    /// @return the reports of this member and of all others that respond, by member ID
    public CompletableFuture<Map<Long, PeerClient.Versions>> fetchAll(PeerClient.Versions ownVersions) {
        var fetched = new ConcurrentHashMap<>(
                Map.of(memberId, ownVersions.withCertificateRejection(client.certificateRejection())));
        var requests = members.get().members().stream()
                .filter(member -> member.id() != memberId
                        && transport.activeSince(member.id()).isPresent())
                .map(member -> client.versions(member).thenAccept(versions -> fetched.put(member.id(), versions)))
                .toArray(CompletableFuture[]::new);
        return CompletableFuture.allOf(requests).handle((_, _) -> fetched);
    }

    /// Returns the lowest release that the etcd members last reported, or null if none is known.
    public @Nullable Version lowestEtcdRelease() {
        return lowestRelease(reports(members.get().members()).map(PeerClient.Versions::etcdRelease));
    }

    /// Returns whether the last reported release of any etcd member has a feature.
    public boolean anyEtcdHas(Feature feature) {
        return reports(members.get().members()).anyMatch(report -> feature.in(report.etcdRelease()));
    }

    /// Returns the version whose features may be proposed: the cluster version or, while that is undecided, the
    /// lowest of the presented release and those of the etcd members.
    public Version usableVersion(Version presentedRelease) {
        var clusterVersion = members.get().version();
        if (clusterVersion != null && VersionPolicy.isDecided(clusterVersion)) {
            return clusterVersion;
        }
        var etcdRelease = lowestEtcdRelease();
        return VersionPolicy.commonVersion(
                etcdRelease == null ? List.of(presentedRelease) : List.of(presentedRelease, etcdRelease));
    }

    /// Returns the release of the etcd member that proposed the entry, because its client gets that result, or else
    /// the lowest etcd release in the cluster. If no etcd member is known, a majority or the leader must confirm
    /// that there is none.
    @Override
    public @Nullable Version releaseFor(long requestId, Version fallback) {
        if (!refresh().isDone()) {
            return null;
        }
        var membership = members.get();
        var sources = new ArrayList<>(membership.members());
        if (!hasEnoughReports(membership)) {
            // The membership at an old entry may consist of members that have left.
            var remotes = transport.knownRemotes();
            if (!remotes.stream().map(remote -> query(remote, REMOTE_SINCE_NANOS)).toList().stream()
                    .allMatch(CompletableFuture::isDone)) {
                return null;
            }
            sources.addAll(remotes);
            if (reports(remotes).findAny().isEmpty() && lowestEtcdRelease() == null) {
                return null;
            }
        }
        if (reports(sources).anyMatch(report -> clusterVersionChanged(report, membership.version()))) {
            return fallback;
        }
        var proposers =
                sources.stream().filter(member -> isProposer(member, requestId)).toList();
        return Stream.of(
                        lowestRelease(reports(proposers).map(PeerClient.Versions::etcdRelease)),
                        lowestRelease(reports(sources).map(PeerClient.Versions::etcdRelease)),
                        lowestRelease(reports(sources).map(report -> Version.parse(report.peersEtcdRelease()))))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(fallback);
    }

    private boolean hasEnoughReports(Membership membership) {
        var voters = membership.confState().voters();
        long reportCount = voters.stream()
                .filter(id -> id == memberId || responses.containsKey(id))
                .count();
        long leaderId = leader.getAsLong();
        return forcedNewCluster
                || reportCount > voters.size() / 2
                || (membership.member(leaderId) != null && responses.containsKey(leaderId));
    }

    /// Returns whether the cluster version has changed since the entry. If so, the current releases do not apply to it.
    private static boolean clusterVersionChanged(PeerClient.Versions report, @Nullable Version versionAtEntry) {
        var reported = Version.parse(report.cluster());
        return VersionPolicy.isDecided(versionAtEntry)
                && VersionPolicy.isDecided(reported)
                && !Objects.equals(reported, versionAtEntry);
    }

    /// Returns whether a member proposed a request. A request ID begins with the low 16 bits of its proposer's ID.
    private static boolean isProposer(Member member, long requestId) {
        return (short) member.id() == (short) (requestId >>> 48);
    }

    private Stream<PeerClient.Versions> reports(List<Member> peers) {
        return peers.stream().flatMap(member -> Stream.ofNullable(responses.get(member.id())));
    }

    private static @Nullable Version lowestRelease(Stream<@Nullable Version> releases) {
        var knownReleases = releases.<Version>flatMap(Stream::ofNullable).toList();
        return knownReleases.isEmpty() ? null : VersionPolicy.lowest(knownReleases);
    }
}
