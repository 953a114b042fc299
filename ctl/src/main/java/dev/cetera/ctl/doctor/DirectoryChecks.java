package dev.cetera.ctl.doctor;

import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.ctl.doctor.HashCheck.MemberHash;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.IoErrors;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/// Runs the offline checks: those of each data directory, the comparisons between directories, and those of the
/// replicated state, which use the most advanced directory. Stateless.
final class DirectoryChecks {
    private DirectoryChecks() {}

    static void run(List<DataDirectory> directories, Path scratch, Findings findings) throws IOException {
        var members = new ArrayList<StoppedMember>();
        for (var directory : directories) {
            try {
                members.add(StoppedMember.read(directory, findings.target()));
            } catch (IOException e) {
                reportDamaged(directory, e, findings);
            }
        }
        for (var member : members) {
            member.configuration()
                    .v2Store()
                    .members()
                    .forEach(peer -> findings.describeMember(peer.id(), peer.name(), peer.peerUrls()));
            new MembershipChecks(member, findings).run();
            checkVerdict(member, findings);
            checkLog(member, findings);
            TargetChecks.checkFiles(member, findings);
            var backend = member.backend();
            backend.integrity().report(member, findings);
            StorageChecks.checkQuota(
                    member.name(),
                    backend.sizeBytes(),
                    0,
                    StorageChecks.reclaimRemedy(backend.revision(), backend.compactRevision()),
                    findings);
        }
        var clusters = ConsistencyChecks.differences(
                members,
                member -> member.directory().path().toString(),
                member -> Long.toHexString(member.clusterId()));
        if (!clusters.isEmpty()) {
            findings.add(
                    Severity.UNSAFE,
                    Check.CLUSTER_ID_MISMATCH,
                    Findings.CLUSTER,
                    "the directories belong to different clusters and were not compared: " + clusters,
                    "# Give only the directories of one cluster.");
        } else if (!members.isEmpty()) {
            compareHashes(members, scratch, findings);
            compareRevisions(members, findings);
            checkReplicatedState(
                    Collections.max(
                            members,
                            Comparator.comparingLong(member -> member.log().commitIndex())),
                    scratch,
                    findings);
            if (findings.target() == null) {
                Recovery.report(members, findings);
            }
        }
    }

    private static void checkVerdict(StoppedMember member, Findings findings) {
        if (member.directory().hasDiverged()) {
            findings.add(
                    Severity.UNSAFE,
                    Check.MEMBER_DIVERGED,
                    member.name(),
                    "has found that its data differs from the majority's, as member/diverged records; etcd would serve that data",
                    "# If its backend was replaced since, start it with Cetera, which compares again. Otherwise:\n"
                            + Remedies.replace(member.id(), Remedies.ADD_TEMPLATE));
        }
    }

    private static void checkLog(StoppedMember member, Findings findings) {
        if (member.directory().isSecondCluster()
                && member.configuration().v2Store().members().size() == 1) {
            findings.add(
                    Severity.UNSAFE,
                    Check.SPLIT_CLUSTER,
                    member.name(),
                    "has bootstrapped a second cluster after the loss of its data, as member/sole-start records; etcd"
                            + " would rejoin the first one, and serve other keys than its members",
                    "# To keep the new cluster, start it once with Cetera and --force-new-cluster. Otherwise:\n"
                            + Remedies.replace(member.id(), Remedies.ADD_TEMPLATE));
        }
        if (member.logStatus().abstains()) {
            findings.add(
                    Severity.UNSAFE,
                    Check.MEMBER_EMPTIED,
                    member.name(),
                    "has lost its data and has yet to catch up, as member/lost-log records; etcd would vote with this"
                            + " log, which can lose acknowledged writes. Let it catch up with Cetera, or replace it",
                    "# Start it with Cetera beside a quorum, and wait until it serves. Otherwise:\n"
                            + Remedies.replace(member.id(), Remedies.ADD_TEMPLATE));
        }
    }

    /// Reports a directory as damaged.
    ///
    /// @throws IOException `failure` itself, if it is a file system error that does not indicate damage
    private static void reportDamaged(DataDirectory directory, IOException failure, Findings findings)
            throws IOException {
        if (failure instanceof FileSystemException && !(failure instanceof NoSuchFileException)) {
            throw failure;
        }
        findings.add(
                Severity.UNSAFE,
                Check.DIRECTORY_DAMAGED,
                Findings.CLUSTER,
                directory.path() + " cannot be used: " + IoErrors.describe(failure),
                "# Without a quorum, recover from another directory or a backup. With one, replace the member:\n"
                        + Remedies.REPLACE_TEMPLATE);
    }

    private static void compareHashes(List<StoppedMember> members, Path scratch, Findings findings) throws IOException {
        if (members.size() < 2) {
            return;
        }
        // A member whose history ends before another's begins has nothing to compare.
        long compactRevision = members.stream()
                .mapToLong(member -> member.backend().compactRevision())
                .max()
                .orElseThrow();
        long revision = members.stream()
                .mapToLong(member -> member.backend().revision())
                .filter(latest -> latest >= compactRevision)
                .min()
                .orElseThrow();
        var hashes = new ArrayList<MemberHash>();
        for (var member : members) {
            try {
                if (KeyHistory.hash(Disk.real(), member.backend().file(), revision, scratch)
                        instanceof Outcome.Success<KvHash>(var hash)) {
                    hashes.add(new MemberHash(member.id(), member.name(), hash));
                } else {
                    findings.addNotChecked(member.name(), "its hash: the others have compacted all its revisions", "");
                }
            } catch (CorruptionException e) {
                findings.add(
                        Severity.UNSAFE,
                        Check.DIRECTORY_DAMAGED,
                        member.name(),
                        IoErrors.describe(e),
                        findings.replacementRemedy(member.id()));
            }
        }
        HashCheck.compare(hashes, findings);
    }

    private static void compareRevisions(List<StoppedMember> members, Findings findings) {
        var byIndex = members.stream()
                .collect(Collectors.groupingBy(member -> member.backend().consistentIndex()));
        byIndex.forEach((index, group) -> {
            var revisions = ConsistencyChecks.differences(
                    group,
                    StoppedMember::name,
                    member -> Long.toString(member.backend().revision()));
            if (!revisions.isEmpty()) {
                ConsistencyChecks.reportRevisionMismatch(index, revisions, findings);
            }
            // Old releases change the auth revision without advancing the consistent index, so compare only members
            // whose log also ends at that index.
            var fullyApplied = group.stream()
                    .filter(member -> member.log().lastIndex() == index)
                    .toList();
            var authRevisions = ConsistencyChecks.differences(
                    fullyApplied,
                    StoppedMember::name,
                    member -> Long.toString(Math.max(1, member.backend().authRevision())));
            if (!authRevisions.isEmpty()) {
                ConsistencyChecks.reportAuthRevisionMismatch(authRevisions, findings);
            }
        });
    }

    private static void checkReplicatedState(StoppedMember member, Path scratch, Findings findings) throws IOException {
        var backend = member.backend();
        boolean isFull = member.alarms().stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.NOSPACE);
        var space = new AlarmChecks.SpaceUsage(
                backend.revision(),
                backend.compactRevision(),
                isFull ? PrefixSizes.ofBackend(backend.file(), scratch).summary() : "");
        for (var alarm : member.alarms()) {
            var name = alarm.getMemberID() == 0 ? Findings.CLUSTER : member.nameOf(alarm.getMemberID());
            AlarmChecks.report(alarm, name, space, findings);
        }
        for (var peer : member.configuration().v2Store().members()) {
            if (!peer.isStarted() && peer.id() != member.id()) {
                MemberDiscovery.reportNotStarted(peer.id(), peer.peerUrls(), findings);
            }
        }
        StorageChecks.checkCompaction(Findings.CLUSTER, backend.revision(), backend.compactRevision(), 0, findings);
        ReleaseChecks.checkLearners(member.configuration().confState().learners(), findings);
        if (member.downgrade() != null) {
            ReleaseChecks.reportDowngradeEnabled(member.downgrade(), findings);
        }
        V2Check.report(member.hasV2Keys(), member.hasV2Auth(), findings);
        TargetChecks.checkRecords(backend, findings);
    }
}
