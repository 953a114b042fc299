package dev.cetera.lab.sim.autopilot;

import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.raft.Message;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Tracks which processes of a deployment hold the data of which member. Checks that no ID votes twice, that no second
/// cluster appears, and that no process enters the cluster of another deployment. Confined to the simulation thread.
final class AutopilotInvariants {
    private record Ballot(long voter, long term) {}

    /// What is known about a data directory that has a WAL.
    static final class Directory {
        private final long clusterId;
        private final long memberId;

        /// The members that it knew at its last step.
        private List<Member> members = List.of();

        /// Whether it was damaged since its last start. It may still be usable.
        private boolean damaged;

        /// Whether its member may be removed at any time, although it runs.
        private boolean removable;

        /// Whether it was created on a volume that had been missing, under an ID that may have been replaced meanwhile.
        private boolean mayBeReplaced;

        /// Whether the operator has restored it by mistake, as a member of a cluster that has no other data.
        private boolean stray;

        /// A revision that its backend has committed, and the next one with the index at which it was seen.
        private long durableRevision;

        private long pendingRevision;
        private long pendingIndex;

        private Directory(long clusterId, long memberId) {
            this.clusterId = clusterId;
            this.memberId = memberId;
        }

        private boolean hasVoter(long id) {
            return members.stream().anyMatch(candidate -> candidate.id() == id && !candidate.learner());
        }
    }

    private final AutopilotWorld world;
    private final AutopilotDeployment deployment;
    private final Map<AutopilotProcess, Directory> directories = new LinkedHashMap<>();
    private final Map<Ballot, Long> votes = new HashMap<>();

    /// The IDs that have sent a message, and thus may have voted or acknowledged an entry.
    private final Set<Long> activeIds = new HashSet<>();

    /// The active IDs whose directory is gone.
    private final Set<Long> lostIds = new HashSet<>();

    /// The processes whose volume has returned, and may hold the WAL of a member that has yet to run.
    private final Set<AutopilotProcess> remounted = new HashSet<>();

    /// The processes that have joined on such a volume, and have yet to run.
    private final Set<AutopilotProcess> joinedAfterRemount = new HashSet<>();

    /// The peer URLs that the cluster has listed since its bootstrap or restore.
    private final Set<String> listedUrls = new HashSet<>();

    /// Those of them that it has listed with a name.
    private final Set<String> namedUrls = new HashSet<>();

    /// The IDs that a restore has created.
    private final Set<Long> restoredIds = new HashSet<>();

    /// The cluster that holds the acknowledged writes, or 0 before the bootstrap.
    private long clusterId;

    private boolean undecidable;

    AutopilotInvariants(AutopilotWorld world, AutopilotDeployment deployment) {
        this.world = world;
        this.deployment = deployment;
    }

    // Checks

    /// Checks a running member after its start and after each of its steps.
    void inspect(AutopilotProcess process) {
        var host = process.host;
        var directory = directories.get(process);
        if (directory == null || directory.memberId != host.memberId() || directory.clusterId != host.clusterId()) {
            directory = registerDirectory(process);
        }
        ReferenceLog.check(
                !lostIds.contains(host.memberId()),
                () -> host + " could vote twice: it runs under an ID whose directory was lost");
        directory.damaged = false;
        var engine = host.engine();
        var members = engine.state().membership().members();
        if (!members.equals(directory.members)) {
            directory.members = members;
            if (!directory.stray) {
                members.forEach(member -> listedUrls.addAll(member.peerUrls()));
                members.stream().filter(Member::isStarted).forEach(member -> namedUrls.addAll(member.peerUrls()));
            }
        }
        if (engine.machine().backend().committedIndex() >= directory.pendingIndex) {
            var progress = engine.state().progress();
            directory.durableRevision = Math.max(directory.durableRevision, directory.pendingRevision);
            directory.pendingIndex = progress.index();
            directory.pendingRevision = progress.revision();
        }
    }

    private Directory registerDirectory(AutopilotProcess process) {
        var host = process.host;
        var owner = world.ownerOf(host.clusterId(), deployment);
        ReferenceLog.check(owner == deployment, () -> host + " has entered a foreign cluster, that of " + owner);
        ReferenceLog.check(
                clusterId == 0 || clusterId == host.clusterId() || undecidable,
                () -> host + " runs in a second cluster, while " + directories.keySet() + " have data of the first");
        clusterId = host.clusterId();
        onEmptied(process);
        var directory = new Directory(host.clusterId(), host.memberId());
        directory.removable = remounted.remove(process);
        directory.mayBeReplaced = joinedAfterRemount.remove(process);
        directories.put(process, directory);
        return directory;
    }

    /// Records a bootstrap. A second one is excused only if all initial members are empty, and no other member could
    /// prevent it.
    ///
    /// @param witnesses the members that have served and reached the process ever since it started
    void onBootstrap(AutopilotProcess process, List<AutopilotProcess> witnesses) {
        var url = process.flags().peerUrl();
        var initialUrls = process.flags().initialCluster().values();
        undecidable |= clusterId != 0
                && directories.keySet().stream()
                        .noneMatch(holder -> initialUrls.contains(holder.flags().peerUrl()))
                && witnesses.stream()
                        .noneMatch(witness -> isIntact(witness)
                                && (listedUrls.contains(url)
                                        || witness.flags().contacts().contains(url)));
    }

    /// Returns whether a second cluster was bootstrapped, with no means of knowing about the first.
    boolean isUndecidable() {
        return undecidable;
    }

    /// Checks a member that has learned of its removal.
    void onRemoved(AutopilotProcess process) {
        var directory = directories.get(process);
        ReferenceLog.check(
                directory == null || directory.removable || directory.mayBeReplaced,
                () -> process + " was removed although it has its data");
    }

    void onSent(Host from, Message message) {
        activeIds.add(message.from());
        if (message instanceof Message.VoteReply reply && reply.granted() && reply.kind() == Message.VoteKind.VOTE) {
            recordVote(from, new Ballot(reply.from(), reply.term()), reply.to());
        } else if (message instanceof Message.Append append) {
            recordVote(from, new Ballot(append.from(), append.term()), append.from());
        }
    }

    private void recordVote(Host host, Ballot ballot, long candidate) {
        var previousVote = votes.putIfAbsent(ballot, candidate);
        ReferenceLog.check(
                previousVote == null || previousVote == candidate, () -> host + " votes twice in term " + ballot.term);
    }

    // Changes of directories

    void onDamaged(AutopilotProcess process) {
        var directory = directories.get(process);
        if (directory != null) {
            directory.damaged = true;
        }
    }

    /// Records that the member of a directory may be removed.
    void expectRemoval(AutopilotProcess process) {
        var directory = directories.get(process);
        if (directory != null) {
            directory.removable = true;
        }
    }

    /// Records that a directory was lost or set aside.
    void onEmptied(AutopilotProcess process) {
        var directory = directories.remove(process);
        if (directory != null && activeIds.contains(directory.memberId)) {
            lostIds.add(directory.memberId);
        }
    }

    /// Records that a directory is missing until [#onMounted].
    @Nullable
    Directory onUnmounted(AutopilotProcess process) {
        expectRemoval(process);
        return directories.remove(process);
    }

    void onMounted(AutopilotProcess process, @Nullable Directory directory) {
        onEmptied(process);
        if (directory != null) {
            directories.put(process, directory);
        }
        if (directory == null || directory.damaged) {
            remounted.add(process);
        }
    }

    /// Records that a process creates the directory of a new member.
    void onJoin(AutopilotProcess process) {
        if (remounted.remove(process)) {
            joinedAfterRemount.add(process);
        }
    }

    /// Records a restore into a new cluster, which replaces the current one unless the directory is a stray.
    void onRestored(
            AutopilotProcess process, InitialCluster.Resolved restored, long memberId, long revision, boolean stray) {
        onEmptied(process);
        var directory = new Directory(restored.clusterId(), memberId);
        directory.members = restored.members();
        directory.durableRevision = revision;
        directory.stray = stray;
        restoredIds.add(memberId);
        directories.put(process, directory);
        var _ = world.ownerOf(restored.clusterId(), deployment);
        if (!stray) {
            clusterId = restored.clusterId();
            listedUrls.clear();
            namedUrls.clear();
        }
    }

    // Queries

    boolean isFromRestore(long memberId) {
        return restoredIds.contains(memberId);
    }

    boolean isStray(AutopilotProcess process) {
        var directory = directories.get(process);
        return directory != null && directory.stray;
    }

    /// Returns the unstarted members that some directory lists, and for which no process exists.
    private long orphanedMembers() {
        return directories.values().stream()
                .filter(directory -> !directory.stray)
                .flatMap(directory -> directory.members.stream())
                .filter(member -> !member.isStarted()
                        && deployment
                                .processesWhere(process -> process.matches(member))
                                .isEmpty())
                .map(Member::id)
                .distinct()
                .count();
    }

    boolean hasCluster() {
        return clusterId != 0;
    }

    /// Returns whether the cluster has had named members at all these URLs. A restore erases that knowledge.
    boolean hasListed(Collection<String> peerUrls) {
        return namedUrls.containsAll(peerUrls);
    }

    /// Returns whether a process has the usable directory of a member that stays in the cluster.
    boolean isIntact(AutopilotProcess process) {
        var directory = directories.get(process);
        return directory != null
                && !directory.damaged
                && !directory.removable
                && !directory.stray
                && !process.hasFailingDisk();
    }

    /// Returns the members that a directory knew last.
    List<Member> membersKnownTo(AutopilotProcess process) {
        return Objects.requireNonNull(directories.get(process)).members;
    }

    /// Returns a revision that a backup of a process contains, and that `--force-new-cluster` on it keeps.
    long durableRevision(AutopilotProcess process) {
        return Objects.requireNonNull(directories.get(process)).durableRevision;
    }

    /// Returns whether a majority would remain intact voters in every member's view without `victim`. No pending
    /// membership change can then cost the quorum.
    ///
    /// @param size the number of processes that are members or may become members
    boolean quorumSurvives(@Nullable AutopilotProcess victim, int size) {
        var intact = directories.keySet().stream()
                .filter(process -> process != victim && isIntact(process))
                .map(directories::get)
                .toList();
        long voters = intact.stream()
                .filter(directory -> intact.stream().allMatch(view -> view.hasVoter(directory.memberId)))
                .count();
        return voters > (size + orphanedMembers()) / 2
                && intact.stream().allMatch(view -> voters > view.members.size() / 2);
    }
}
