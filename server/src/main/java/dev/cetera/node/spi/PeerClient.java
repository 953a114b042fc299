package dev.cetera.node.spi;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.cluster.Member;
import dev.cetera.node.Progress;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Sends peer requests other than raft messages. Each request tries the member's peer URLs in order until one responds,
/// and fails with a [PeerException] if none does.
///
/// Thread-safe. No method blocks, and every future completes within a bounded time, on any thread.
public interface PeerClient {
    /// The errors with which a leader rejects a forwarded promotion.
    List<Refusal> PROMOTION_REFUSALS = List.of(
            Refusal.MEMBER_NOT_FOUND,
            Refusal.MEMBER_NOT_LEARNER,
            Refusal.LEARNER_NOT_READY,
            Refusal.TOO_FEW_STARTED,
            Refusal.USER_EMPTY,
            Refusal.INVALID_TOKEN,
            Refusal.PERMISSION_DENIED);

    /// What a member says of itself.
    ///
    /// @param server  its release, such as `3.3.27`
    /// @param cluster the cluster's version, such as `3.3.0`, or `not_decided`
    /// @param program `cetera`; empty for one of etcd, which does not say
    /// @param newest  the newest release that it can present; empty if it presents only `server`
    /// @param ready   the cluster version for which etcd can take over its directory; empty if none or unknown
    /// @param peersEtcd the lowest release that it knows of its etcd peers; empty if it knows none
    /// @param certificateRejection its [PeerClient#certificateRejection], at releases that require no certificate
    record Versions(
            String server,
            String cluster,
            String program,
            String newest,
            String ready,
            String peersEtcd,
            String certificateRejection) {
        private static final String OURS = "cetera";

        public Versions(String server, String cluster, String program, String newest, String ready, String peersEtcd) {
            this(server, cluster, program, newest, ready, peersEtcd, "");
        }

        public Versions withCertificateRejection(String rejection) {
            return new Versions(server, cluster, program, newest, ready, peersEtcd, rejection);
        }

        public static Versions ofCetera(
                Version release, @Nullable Version cluster, @Nullable Version ready, @Nullable Version peersEtcd) {
            return new Versions(
                    release.text(),
                    cluster == null ? "not_decided" : cluster.text(),
                    OURS,
                    Releases.NEWEST.text(),
                    ready == null ? "" : ready.text(),
                    peersEtcd == null ? "" : peersEtcd.text());
        }

        /// Of a member that presents one release.
        public Versions(String server, String cluster, String program) {
            this(server, cluster, program, "", "", "");
        }

        /// Of a member of etcd.
        public Versions(String server, String cluster) {
            this(server, cluster, "");
        }

        /// Its release if it is a member of etcd; else null.
        public @Nullable Version etcdRelease() {
            return program.isEmpty() && !followsCluster() ? Version.parse(server) : null;
        }

        /// Whether it changes its release with the cluster version.
        public boolean followsCluster() {
            return !newest.isEmpty();
        }

        /// Whether it takes a password that is hashed already.
        public boolean takesHashes() {
            return program.equals(OURS);
        }

        /// Whether it forgets leases with a negative id, and that with the largest, each time that it starts.
        public boolean forgetsLeases() {
            var release = Version.parse(server);
            return !program.equals(OURS) && release != null && !Feature.ALL_LEASE_IDS_RESTORED.in(release);
        }

        /// Whether it takes a permission for no key at all. Later releases of etcd 3.4 refuse one when they apply
        /// it, and the revision of their rights stays behind ours.
        public boolean takesPermissionsWithoutKeys() {
            return Feature.EMPTY_PERMISSION_RANGE.in(Version.parse(server));
        }
    }

    /// A running cluster as one of its members describes it.
    record ClusterView(long clusterId, List<Member> members) {}

    CompletableFuture<Versions> versions(Member member);

    /// Returns why peers that require a certificate would reject this member's; empty if no reason is known.
    default String certificateRejection() {
        return "";
    }

    /// Fetches the cluster's ID and members. Called before this member has an ID of its own.
    CompletableFuture<ClusterView> members(String peerUrl);

    /// Renews a lease on the leader. The result is the remaining TTL in seconds, or 0 if the lease does not exist.
    CompletableFuture<Long> renew(Member leader, long lease);

    /// Fetches a lease's remaining TTL from the leader. The TTL is -1 if the lease does not exist.
    CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request);

    /// Requests the promotion of a learner from the leader. The result is the members after the promotion. A failure
    /// with one of [#PROMOTION_REFUSALS] is the leader's decision; after any other the request may be repeated.
    ///
    /// @param token the client's token, or null
    CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token);

    /// Fetches the hash of a member's keys, with that member's current revision in the header. The member may
    /// refuse with `COMPACTED` or `FUTURE_REVISION`.
    ///
    /// @param revision the revision to hash up to, or 0 for the member's current revision
    CompletableFuture<HashKVResponse> hashKv(Member member, long revision);

    /// Fetches how far a member has applied the log. For etcd, the three values may be of slightly different moments.
    default CompletableFuture<Progress> progress(Member member) {
        return CompletableFuture.failedFuture(new PeerException("this client cannot fetch a member's progress"));
    }

    /// A client for a member without peers.
    PeerClient NONE = new PeerClient() {
        private <T> CompletableFuture<T> nobody() {
            return CompletableFuture.failedFuture(new PeerException("there is no other member"));
        }

        @Override
        public CompletableFuture<Versions> versions(Member member) {
            return nobody();
        }

        @Override
        public CompletableFuture<ClusterView> members(String peerUrl) {
            return nobody();
        }

        @Override
        public CompletableFuture<Long> renew(Member leader, long lease) {
            return nobody();
        }

        @Override
        public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
            return nobody();
        }

        @Override
        public CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token) {
            return nobody();
        }

        @Override
        public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
            return nobody();
        }
    };
}
