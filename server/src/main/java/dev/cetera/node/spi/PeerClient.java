package dev.cetera.node.spi;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ClientCertificates;
import dev.cetera.api.ceterapb.ClusterCaStatus;
import dev.cetera.api.ceterapb.JoinRequest;
import dev.cetera.api.ceterapb.JoinResponse;
import dev.cetera.api.ceterapb.MemberReport;
import dev.cetera.api.etcdserverpb.HashKVResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.cluster.Member;
import dev.cetera.node.ForwarderTerm;
import dev.cetera.node.Progress;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Sends peer requests other than raft messages. Each request tries the member's peer URLs in order until one responds,
/// and fails with a [PeerException] if none does.
///
/// Thread-safe. No method blocks, and every future completes within a bounded time, on any thread.
public interface PeerClient {
    /// The errors with which a leader rejects a forwarded promotion.
    List<Refusal> PROMOTION_ERRORS = List.of(
            Refusal.MEMBER_NOT_FOUND,
            Refusal.MEMBER_NOT_LEARNER,
            Refusal.LEARNER_NOT_READY,
            Refusal.TOO_FEW_STARTED,
            Refusal.USER_EMPTY,
            Refusal.INVALID_TOKEN,
            Refusal.PERMISSION_DENIED);

    /// The versions that a member reports.
    ///
    /// @param server its release, such as `3.3.27`
    /// @param cluster the cluster version, such as `3.3.0`, or `not_decided`
    /// @param program `cetera`; empty for etcd, which does not report it
    /// @param newestRelease the newest release that it can present; empty if it presents only `server`
    /// @param readyVersion the cluster version for which etcd can take over its directory; empty if none or unknown
    /// @param peersEtcdRelease the lowest known release of its etcd peers; empty if it knows none
    /// @param certificateRejection its [PeerClient#certificateRejection], at releases that require no certificate
    /// @param reported the server version that its clients see, if that is higher than `server`; otherwise empty
    /// @param autoUpgrade the release of its `--auto-upgrade-release`; empty if it has none
    /// @param caOnlyFlags its CA flags that would stop requiring certificates at release 3.3, joined by ` and `
    record Versions(
            String server,
            String cluster,
            String program,
            String newestRelease,
            String readyVersion,
            String peersEtcdRelease,
            String certificateRejection,
            String reported,
            String autoUpgrade,
            String caOnlyFlags) {
        private static final String CETERA = "cetera";

        public Versions(String server, String cluster, String program, String newest, String ready, String peersEtcd) {
            this(server, cluster, program, newest, ready, peersEtcd, "", "", "", "");
        }

        public Versions withCertificateRejection(String rejection) {
            return new Versions(
                    server,
                    cluster,
                    program,
                    newestRelease,
                    readyVersion,
                    peersEtcdRelease,
                    rejection,
                    reported,
                    autoUpgrade,
                    caOnlyFlags);
        }

        public Versions withProgram(String newProgram) {
            return new Versions(
                    server,
                    cluster,
                    newProgram,
                    newestRelease,
                    readyVersion,
                    peersEtcdRelease,
                    certificateRejection,
                    reported,
                    autoUpgrade,
                    caOnlyFlags);
        }

        public Versions withSettings(Version reportedRelease, @Nullable Version autoUpgradeRelease, String caOnly) {
            return new Versions(
                    server,
                    cluster,
                    program,
                    newestRelease,
                    readyVersion,
                    peersEtcdRelease,
                    certificateRejection,
                    reportedRelease.text().equals(server) ? "" : reportedRelease.text(),
                    autoUpgradeRelease == null ? "" : autoUpgradeRelease.text(),
                    caOnly);
        }

        /// Returns the server version that the member's clients see, up to which it lets the cluster version rise.
        public String serverForClients() {
            return reported.isEmpty() ? server : reported;
        }

        public static Versions ofCetera(
                Version release, @Nullable Version cluster, @Nullable Version ready, @Nullable Version peersEtcd) {
            return new Versions(
                    release.text(),
                    cluster == null ? "not_decided" : cluster.text(),
                    CETERA,
                    Releases.NEWEST.text(),
                    ready == null ? "" : ready.text(),
                    peersEtcd == null ? "" : peersEtcd.text());
        }

        /// Creates the report of a member that presents only one release.
        public Versions(String server, String cluster, String program) {
            this(server, cluster, program, "", "", "");
        }

        /// Creates the report of an etcd member.
        public Versions(String server, String cluster) {
            this(server, cluster, "");
        }

        /// Returns the member's release if it runs etcd, and null otherwise.
        public @Nullable Version etcdRelease() {
            return program.isEmpty() && !followsCluster() ? Version.parse(server) : null;
        }

        /// Returns whether the member changes its release with the cluster version.
        public boolean followsCluster() {
            return !newestRelease.isEmpty();
        }

        /// Returns whether the member runs Cetera.
        public boolean runsCetera() {
            return program.equals(CETERA) || followsCluster();
        }

        /// Returns whether the member accepts a pre-hashed password.
        public boolean acceptsHashedPasswords() {
            return program.equals(CETERA);
        }

        /// Returns whether the member loses leases with a negative ID or the maximum ID on every restart.
        public boolean losesLeasesOnRestart() {
            var release = Version.parse(server);
            return !program.equals(CETERA) && release != null && !Feature.ALL_LEASE_IDS_RESTORED.in(release);
        }

        /// Returns whether the member accepts a permission with an empty key range. Later etcd 3.4 releases
        /// reject one at apply time, so their auth revision would fall behind ours.
        public boolean acceptsEmptyPermissionRange() {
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

    /// Returns the cluster CAs that this member uses and trusts; empty without `--cluster-ca`.
    default Optional<ClusterCaStatus> clusterCa() {
        return Optional.empty();
    }

    /// Returns the certificates that this member's clients have recently presented.
    default ClientCertificates clientCertificates() {
        return ClientCertificates.getDefaultInstance();
    }

    /// Fetches the cluster's ID and members. Called before this member has an ID of its own.
    CompletableFuture<ClusterView> members(String peerUrl);

    /// Returns whether the cluster of the member at a URL has removed an ID, which it must not list.
    default CompletableFuture<Boolean> hasRemoved(String peerUrl, long memberId) {
        return CompletableFuture.failedFuture(new PeerException("this client cannot query removals"));
    }

    /// Renews a lease on the leader. The result is the remaining TTL in seconds, or 0 if the lease does not exist.
    CompletableFuture<Long> renew(Member leader, long lease, ForwarderTerm forwarder);

    /// Fetches a lease's remaining TTL from the leader. The TTL is -1 if the lease does not exist. The request
    /// must not include the keys: each member reads those from its own store.
    CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request);

    /// Requests the promotion of a learner from the leader. The result is the members after the promotion. A failure
    /// with one of [#PROMOTION_ERRORS] is the leader's decision; after any other the request may be repeated.
    ///
    /// @param token the client's token, or null
    CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token);

    /// Fetches the hash of a member's keys, with that member's current revision in the header. The member may
    /// refuse with `COMPACTED` or `FUTURE_REVISION`.
    ///
    /// @param revision the revision to hash up to, or 0 for the member's current revision
    CompletableFuture<HashKVResponse> hashKv(Member member, long revision);

    /// Like [#hashKv(Member, long)], with another timeout than etcd's, which is too short for a large store.
    default CompletableFuture<HashKVResponse> hashKv(Member member, long revision, long timeoutNanos) {
        return hashKv(member, revision);
    }

    /// Fetches a member's applied index and revisions. etcd does not report the three values atomically.
    default CompletableFuture<Progress> progress(Member member) {
        return CompletableFuture.failedFuture(new PeerException("this client cannot fetch a member's progress"));
    }

    /// Fetches the report of whatever listens at a peer URL. That of etcd has only the state `RUNNING`.
    default CompletableFuture<MemberReport> report(String peerUrl) {
        return CompletableFuture.failedFuture(new PeerException("this client cannot fetch a report"));
    }

    /// Fetches a member's report. That of etcd has its ID, and the figures of its metrics if they can be read.
    default CompletableFuture<MemberReport> report(Member member) {
        return report(member.peerUrls().getFirst());
    }

    /// Returns whether a member completes a linearizable read. Fails if that cannot be found out.
    ///
    /// @param onResponse runs once the member has responded at all, because the read may take seconds to fail
    default CompletableFuture<Boolean> isServing(List<String> clientUrls, Runnable onResponse) {
        return CompletableFuture.failedFuture(new PeerException("client URLs are not queried"));
    }

    /// Returns whether a peer or client URL accepts connections, whatever becomes of a request. The future never fails.
    default CompletableFuture<Boolean> isListening(String url) {
        return CompletableFuture.completedFuture(false);
    }

    /// Names this member's peer URLs to a member that waits to start, as every raft request does.
    default CompletableFuture<Void> announce(String peerUrl, List<String> ownUrls) {
        return CompletableFuture.failedFuture(new PeerException("this client cannot send an announcement"));
    }

    /// See [dev.cetera.node.PeerRequestHandler#join].
    default CompletableFuture<JoinResponse> join(String peerUrl, JoinRequest request) {
        return CompletableFuture.failedFuture(new PeerException("this client cannot send a join request"));
    }

    /// A client for a member without peers.
    PeerClient NONE = new PeerClient() {
        private <T> CompletableFuture<T> noPeers() {
            return CompletableFuture.failedFuture(new PeerException("there is no other member"));
        }

        @Override
        public CompletableFuture<Versions> versions(Member member) {
            return noPeers();
        }

        @Override
        public CompletableFuture<ClusterView> members(String peerUrl) {
            return noPeers();
        }

        @Override
        public CompletableFuture<Long> renew(Member leader, long lease, ForwarderTerm forwarder) {
            return noPeers();
        }

        @Override
        public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(Member leader, LeaseTimeToLiveRequest request) {
            return noPeers();
        }

        @Override
        public CompletableFuture<List<Member>> promote(Member leader, long learner, @Nullable String token) {
            return noPeers();
        }

        @Override
        public CompletableFuture<HashKVResponse> hashKv(Member member, long revision) {
            return noPeers();
        }
    };
}
