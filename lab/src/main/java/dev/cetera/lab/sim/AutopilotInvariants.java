package dev.cetera.lab.sim;

import dev.cetera.cluster.InitialCluster;
import dev.cetera.cluster.Member;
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
        private final long cluster;
        private final long member;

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

        private Directory(long cluster, long member) {
            this.cluster = cluster;
            this.member = member;
        }

        private boolean hasVoter(long id) {
            return members.stream().anyMatch(each -> each.id() == id && !each.learner());
        }
    }

    private final AutopilotWorld world;
    private final AutopilotDeployment deployment;
    private final Map<AutopilotProcess, Directory> directories = new LinkedHashMap<>();
    private final Map<Ballot, Long> votes = new HashMap<>();

    /// The IDs that have sent a message, and thus may have voted or acknowledged an entry.
    private final Set<Long> active = new HashSet<>();

    /// The active IDs whose directory is gone.
    private final Set<Long> lost = new HashSet<>();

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
    private long cluster;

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
        if (directory == null || directory.member != host.memberId() || directory.cluster != host.clusterId()) {
            directory = admit(process);
        }
        ReferenceLog.check(
                !lost.contains(host.memberId()),
                () -> host + " could vote twice: it runs under an ID whose directory was lost");
        directory.damaged = false;
        var engine = host.engine();
        var members = engine.state().membership().members();
        if (!members.equals(directory.members)) {
            directory.members = members;
            if (!directory.stray) {
                members.forEach(member -> listedUrls.addAll(member.peerUrls()));
                members.stream().filter(Member::started).forEach(member -> namedUrls.addAll(member.peerUrls()));
            }
        }
        if (engine.machine().backend().committedIndex() >= directory.pendingIndex) {
            var progress = engine.state().progress();
            directory.durableRevision = Math.max(directory.durableRevision, directory.pendingRevision);
            directory.pendingIndex = progress.index();
            directory.pendingRevision = progress.revision();
        }
    }

    private Directory admit(AutopilotProcess process) {
        var host = process.host;
        var owner = world.ownerOf(host.clusterId(), deployment);
        ReferenceLog.check(owner == deployment, () -> host + " has entered a foreign cluster, that of " + owner);
        ReferenceLog.check(
                cluster == 0 || cluster == host.clusterId() || undecidable,
                () -> host + " runs in a second cluster, while " + directories.keySet() + " have data of the first");
        cluster = host.clusterId();
        emptied(process);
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
    void bootstraps(AutopilotProcess process, List<AutopilotProcess> witnesses) {
        var url = process.flags().peerUrl();
        var initialUrls = process.flags().initialCluster().values();
        undecidable |= cluster != 0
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
    void removed(AutopilotProcess process) {
        var directory = directories.get(process);
        ReferenceLog.check(
                directory == null || directory.removable || directory.mayBeReplaced,
                () -> process + " was removed although it has its data");
    }

    void sent(Host from, Message message) {
        active.add(message.from());
        if (message instanceof Message.VoteReply reply && reply.granted() && reply.ballot() == Message.VoteKind.VOTE) {
            vote(from, new Ballot(reply.from(), reply.term()), reply.to());
        } else if (message instanceof Message.Append append) {
            vote(from, new Ballot(append.from(), append.term()), append.from());
        }
    }

    private void vote(Host host, Ballot ballot, long candidate) {
        var earlier = votes.putIfAbsent(ballot, candidate);
        ReferenceLog.check(earlier == null || earlier == candidate, () -> host + " votes twice in term " + ballot.term);
    }

    // Changes of directories

    void damaged(AutopilotProcess process) {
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
    void emptied(AutopilotProcess process) {
        var directory = directories.remove(process);
        if (directory != null && active.contains(directory.member)) {
            lost.add(directory.member);
        }
    }

    /// Records that a directory is missing until [#mounted].
    @Nullable
    Directory unmounted(AutopilotProcess process) {
        expectRemoval(process);
        return directories.remove(process);
    }

    void mounted(AutopilotProcess process, @Nullable Directory directory) {
        emptied(process);
        if (directory != null) {
            directories.put(process, directory);
        }
        if (directory == null || directory.damaged) {
            remounted.add(process);
        }
    }

    /// Records that a process creates the directory of a new member.
    void joins(AutopilotProcess process) {
        if (remounted.remove(process)) {
            joinedAfterRemount.add(process);
        }
    }

    /// Records a restore into a new cluster, which replaces the current one unless the directory is a stray.
    void restored(
            AutopilotProcess process, InitialCluster.Resolved restored, long member, long revision, boolean stray) {
        emptied(process);
        var directory = new Directory(restored.clusterId(), member);
        directory.members = restored.members();
        directory.durableRevision = revision;
        directory.stray = stray;
        restoredIds.add(member);
        directories.put(process, directory);
        var _ = world.ownerOf(restored.clusterId(), deployment);
        if (!stray) {
            cluster = restored.clusterId();
            listedUrls.clear();
            namedUrls.clear();
        }
    }

    // Queries

    boolean isFromRestore(long member) {
        return restoredIds.contains(member);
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
                .filter(member -> !member.started()
                        && deployment.where(process -> process.matches(member)).isEmpty())
                .map(Member::id)
                .distinct()
                .count();
    }

    boolean hasCluster() {
        return cluster != 0;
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
                .filter(directory -> intact.stream().allMatch(view -> view.hasVoter(directory.member)))
                .count();
        return voters > (size + orphanedMembers()) / 2
                && intact.stream().allMatch(view -> voters > view.members.size() / 2);
    }
}
