package dev.cetera.node.bootstrap;

import dev.cetera.apply.StateMachine;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.PeerUrls;
import dev.cetera.config.Clustering;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import dev.cetera.logs.Log;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.raft.RecoveredState;
import dev.cetera.recovery.LogStatus;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Ignores a `--force-new-cluster` that was left in the flags after a recovery, where it would remove the members that
/// have joined since.
///
/// The file `member/forced-new-cluster` exists while the last start had the flag; etcd ignores that file. A repeated
/// flag takes effect only if the cluster has no quorum with this member, which is the case in a second real recovery.
///
/// Confined to the thread that opens the member.
final class ForceNewClusterGuard {
    private static final Log LOG = Log.of("etcdserver");

    /// How many election timeouts to wait for the other members. After an outage they may start later than this
    /// one.
    private static final int WAIT_ELECTION_TIMEOUTS = 10;

    private final Disk disk;
    private final MemberConfig config;
    private final NodeEnvironment environment;
    private final Path marker;

    ForceNewClusterGuard(Disk disk, MemberConfig config, NodeEnvironment environment) {
        this.disk = disk;
        this.config = config;
        this.environment = environment;
        this.marker = marker(config);
    }

    private static Path marker(MemberConfig config) {
        return config.memberDir().resolve("forced-new-cluster");
    }

    static boolean hasFlag(MemberConfig config) {
        return config.clustering().restart() == Clustering.Restart.ALONE;
    }

    /// Returns whether this restart should remove the other members.
    ///
    /// @throws StartException if that would do harm
    boolean shouldForce(Wal.Metadata metadata, LogStatus log, RecoveredState recovered, StateMachine machine)
            throws IOException {
        if (!hasFlag(config)) {
            return false;
        }
        if (!disk.exists(marker)) {
            if (log.isEmptied()) {
                throw new StartException("--force-new-cluster would create an empty cluster, because member "
                        + MemberId.text(metadata.nodeId()) + " has lost its data; use another member or a backup. To"
                        + " begin an empty cluster nevertheless, delete "
                        + log.state().marker(config.memberDir()));
            }
            requireNotRemoved(metadata, ForceNewCluster.membersAtEndOfLog(recovered, machine));
            return true;
        }
        // A member has nothing to recover before its log has reached its own addition, or its first election.
        var members = ForceNewCluster.membersAtEndOfLog(recovered, machine);
        boolean isNew = log.isEmptied()
                || members.stream().noneMatch(member -> member.id() == metadata.nodeId())
                || (recovered.hardState().term() <= 1
                        && recovered.snapshot().index() == 0
                        && machine.backend().consistentIndex() == 0);
        if (!isNew && !hasQuorum(metadata, members)) {
            return true;
        }
        LOG.warning(
                "ignoring --force-new-cluster, because the directory is new or its previous start had the flag too,"
                        + " and the cluster needs no recovery; remove the flag. To remove the other members nevertheless, stop them first");
        return false;
    }

    /// Refuses to become a second cluster beside a peer that has removed this member; etcd exits in that case. A
    /// copy on other peer URLs may start, so that its writes can be saved.
    private void requireNotRemoved(Wal.Metadata metadata, List<Member> members) throws StartException {
        if (members.stream()
                .noneMatch(member ->
                        member.id() == metadata.nodeId() && PeerUrls.overlap(member.peerUrls(), config.peerUrls()))) {
            return;
        }
        var remote = new RemoteCluster(environment.peers());
        for (var peer : members) {
            if (peer.id() != metadata.nodeId()
                    && remote.fetchCluster(peer.peerUrls(), config.electionNanos())
                            instanceof RemoteCluster.Found(var view)
                    && view.clusterId() == metadata.clusterId()
                    && view.members().stream().anyMatch(member -> member.id() == peer.id())
                    && view.members().stream().noneMatch(member -> member.id() == metadata.nodeId())) {
                throw new StartException(
                        "--force-new-cluster would create a second cluster: member " + MemberId.text(peer.id())
                                + " runs without this one. Stop that member first, or add this one to it with an empty directory");
            }
        }
    }

    /// Records whether this start has the flag. Called after the recovery is durable, so that an interrupted one is
    /// repeated, and before autopilot creates a WAL, on which the flag must have no effect.
    static void recordStart(Disk disk, MemberConfig config) throws IOException {
        var marker = marker(config);
        if (hasFlag(config) == disk.exists(marker)) {
            return;
        }
        if (hasFlag(config)) {
            disk.open(marker, OpenMode.CREATE).close();
        } else {
            disk.delete(marker);
        }
        disk.syncDirectory(config.memberDir());
    }

    /// Waits until a quorum of voters is running, and returns false on timeout. Also returns false for a
    /// single-member cluster, where the flag removes no member.
    private boolean hasQuorum(Wal.Metadata metadata, List<Member> members) throws StartException {
        var others = members.stream()
                .filter(member -> member.id() != metadata.nodeId())
                .toList();
        if (others.isEmpty()) {
            return false;
        }
        var otherVoters = others.stream().filter(member -> !member.learner()).toList();
        long voters = members.stream().filter(member -> !member.learner()).count();
        long ownVote = voters - otherVoters.size();
        long deadline = environment.time().nanos() + WAIT_ELECTION_TIMEOUTS * config.electionNanos();
        var remote = new RemoteCluster(environment.peers());
        while (2 * (ownVote + remote.countRunning(otherVoters, metadata.clusterId())) <= voters) {
            if (environment.time().nanos() - deadline >= 0) {
                LOG.warning("too few of the " + voters + " voting members of cluster "
                        + MemberId.text(metadata.clusterId()) + " respond; --force-new-cluster takes effect again");
                return false;
            }
            pause();
        }
        return true;
    }

    private void pause() throws StartException {
        try {
            environment.time().sleep(config.tickMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException("interrupted while querying the other members", e);
        }
    }
}
