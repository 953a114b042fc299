package dev.cetera.ctl.doctor;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.HashKVRequest;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.StatusRequest;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.mvcc.KvHash;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Compares the hashes of the members' key histories. Hashes are comparable only for the same revision and the same
/// compacted revision. A compaction in progress can make them incomparable or briefly different, so the check is
/// retried a bounded number of times until they agree. Stateless.
final class HashCheck {
    private static final int ATTEMPTS = 3;

    /// One member's hash.
    record MemberHash(long id, String name, KvHash hash) {
        List<Long> revisionRange() {
            return List.of(hash.revision(), hash.compactRevision());
        }
    }

    private record Result(
            MemberState member,
            @Nullable KvHash hash,
            @Nullable RpcException failure) {
        boolean isTransient() {
            return failure != null && ClusterClient.isError(failure, Refusal.COMPACTED, Refusal.FUTURE_REVISION);
        }
    }

    private HashCheck() {}

    /// Returns the hashes that members reported, by member ID.
    static Map<Long, KvHash> run(ClusterClient client, List<MemberState> reachable, Findings findings)
            throws InterruptedException {
        var members = hashableMembers(reachable, findings);
        var hashes = new ArrayList<MemberHash>();
        var previousRevisions =
                members.stream().collect(Collectors.toMap(MemberState::id, MemberState::revision, Math::max));
        boolean sawCompaction = false;
        for (int attempt = 1; attempt <= ATTEMPTS && !members.isEmpty(); attempt++) {
            var currentRevisions = revisions(client, members);
            if (sawCompaction) {
                members = withoutStalled(members, previousRevisions, currentRevisions, findings);
            }
            long revision = commonRevision(members, previousRevisions, currentRevisions);
            previousRevisions = currentRevisions;
            sawCompaction = false;
            hashes.clear();
            var remaining = new ArrayList<MemberState>();
            for (var result : ClusterClient.inParallel(members, member -> hash(client, member, revision))) {
                sawCompaction |= result.failure() != null && ClusterClient.isError(result.failure(), Refusal.COMPACTED);
                if (result.hash() != null) {
                    hashes.add(
                            new MemberHash(result.member().id(), result.member().name(), result.hash()));
                }
                if (result.failure() == null || (result.isTransient() && attempt < ATTEMPTS)) {
                    remaining.add(result.member());
                } else {
                    reportFailure(result.member(), result.failure(), findings);
                }
            }
            members = remaining;
            if (hashes.size() == members.size()
                    && hashes.stream().map(MemberHash::hash).distinct().count() <= 1) {
                break;
            }
            MemberSampler.pause();
        }
        compare(hashes, findings);
        var byId = new HashMap<Long, KvHash>();
        hashes.forEach(memberHash -> byId.put(memberHash.id(), memberHash.hash()));
        return byId;
    }

    private static List<MemberState> hashableMembers(List<MemberState> reachable, Findings findings) {
        var members = new ArrayList<MemberState>();
        for (var member : reachable) {
            if (member.release() != null && !Feature.HASH_KV.in(member.release())) {
                findings.addNotChecked(
                        Findings.CLUSTER,
                        "hashes and compaction: etcd " + member.release().shortText() + " has no HashKV call",
                        Remedies.EXAMINE_DIRECTORY);
            } else if (member.status() != null && member.status().getIsLearner()) {
                findings.addNotChecked(member.name(), "its hash: a learner does not report one", "");
            } else {
                members.add(member);
            }
        }
        return members;
    }

    /// Returns the highest revision that all members have, or 0 (the latest) if all were at the same revision in
    /// both samples. An idle cluster is often compacted at its latest revision, which some releases refuse to hash
    /// when it is given explicitly.
    static long commonRevision(
            List<MemberState> members, Map<Long, Long> previousRevisions, Map<Long, Long> currentRevisions) {
        var revisions = members.stream()
                .mapToLong(member -> currentRevisions.getOrDefault(member.id(), 0L))
                .summaryStatistics();
        boolean idle = revisions.getMin() == revisions.getMax()
                && members.stream()
                        .allMatch(member ->
                                Objects.equals(previousRevisions.get(member.id()), currentRevisions.get(member.id())));
        return idle ? 0 : revisions.getMin();
    }

    /// Excludes the members that are behind and not advancing. Once the others have compacted past their revision,
    /// they would prevent any comparison.
    static List<MemberState> withoutStalled(
            List<MemberState> members,
            Map<Long, Long> previousRevisions,
            Map<Long, Long> currentRevisions,
            Findings findings) {
        long highest = Collections.max(currentRevisions.values());
        var advancing = new ArrayList<MemberState>();
        for (var member : members) {
            long revision = currentRevisions.getOrDefault(member.id(), 0L);
            if (revision < highest && revision == previousRevisions.getOrDefault(member.id(), 0L)) {
                findings.addNotChecked(member.name(), "its hash: the others have compacted all its revisions", "");
            } else {
                advancing.add(member);
            }
        }
        return advancing;
    }

    /// Returns the current revisions by member ID.
    private static Map<Long, Long> revisions(ClusterClient client, List<MemberState> members)
            throws InterruptedException {
        return ClusterClient.inParallel(members, member -> Map.entry(member.id(), revision(client, member))).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Math::max));
    }

    private static long revision(ClusterClient client, MemberState member) {
        try {
            return client.call(member.endpoint(), MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                    .getHeader()
                    .getRevision();
        } catch (RpcException _) {
            return member.revision();
        }
    }

    private static Result hash(ClusterClient client, MemberState member, long revision) {
        try {
            var request = HashKVRequest.newBuilder().setRevision(revision).build();
            var response = client.call(member.endpoint(), MaintenanceGrpc.getHashKVMethod(), request);
            long hashRevision = revision == 0 ? response.getHeader().getRevision() : revision;
            return new Result(
                    member, new KvHash(response.getHash(), hashRevision, response.getCompactRevision()), null);
        } catch (RpcException e) {
            return new Result(member, null, e);
        }
    }

    private static void reportFailure(MemberState member, RpcException failure, Findings findings) {
        if (ClusterClient.isDenied(failure)) {
            findings.addDenied(Findings.CLUSTER, "hashes: only root may request them");
        } else if (ClusterClient.isError(failure, Refusal.NOT_SUPPORTED_FOR_LEARNER)) {
            findings.addNotChecked(member.name(), "its hash: a learner does not report one", "");
        } else {
            findings.add(
                    Severity.WARNING,
                    Check.NOT_CHECKED,
                    member.name(),
                    "its hash: " + failure.getMessage(),
                    "ceteractl cluster doctor --command-timeout 1m");
        }
    }

    /// Reports the members whose hash differs from that of a majority, or all hashes if there is no majority.
    static void compare(List<MemberHash> hashes, Findings findings) {
        var groups = hashes.stream().collect(Collectors.groupingBy(MemberHash::revisionRange));
        if (groups.size() > 1) {
            findings.addNotChecked(
                    Findings.CLUSTER,
                    "hashes of members with different histories: "
                            + ConsistencyChecks.differences(
                                    hashes,
                                    MemberHash::name,
                                    memberHash -> "revisions "
                                            + Math.max(1, memberHash.hash().compactRevision()) + " to "
                                            + memberHash.hash().revision()),
                    "");
        }
        groups.values().forEach(group -> compareGroup(group, findings));
    }

    private static void compareGroup(List<MemberHash> group, Findings findings) {
        var values = ConsistencyChecks.differences(
                group,
                MemberHash::name,
                memberHash -> Integer.toUnsignedString(memberHash.hash().hash()));
        if (values.isEmpty()) {
            return;
        }
        long revision = group.getFirst().hash().revision();
        var detail = " up to revision " + revision + ": hash " + values;
        var counts = group.stream()
                .collect(Collectors.groupingBy(memberHash -> memberHash.hash().hash(), Collectors.counting()));
        var minority = group.stream()
                .filter(memberHash -> 2 * counts.getOrDefault(memberHash.hash().hash(), 0L) <= group.size())
                .toList();
        if (minority.size() == group.size()) {
            findings.add(
                    Severity.UNSAFE,
                    Check.HASH_MISMATCH,
                    Findings.CLUSTER,
                    "members have different keys, and no majority agrees," + detail,
                    "ceteractl snapshot save member.db  # from each member; restore the cluster from the correct one");
            return;
        }
        for (var memberHash : minority) {
            findings.add(
                    Severity.UNSAFE,
                    Check.HASH_MISMATCH,
                    memberHash.name(),
                    "its keys differ from those of the majority" + detail,
                    findings.replacementRemedy(memberHash.id()));
        }
    }
}
