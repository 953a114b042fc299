package dev.cetera.ctl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.ctl.doctor.HashCheck.MemberHash;
import dev.cetera.ctl.doctor.MemberState.Sample;
import dev.cetera.mvcc.KvHash;
import dev.cetera.prometheus.MemberMetrics;
import dev.cetera.version.Releases;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Tests the judgements that are impractical to provoke in real clusters, and their thresholds.
final class LiveChecksTest {
    private static StatusResponse.Builder status(long index, long revision) {
        var status = StatusResponse.newBuilder()
                .setVersion("3.6.18")
                .setLeader(1)
                .setRaftIndex(index)
                .setRaftAppliedIndex(index);
        status.getHeaderBuilder().setRevision(revision);
        return status;
    }

    private static MemberState member(String name, StatusResponse.Builder status, String metrics, Member... members) {
        return new MemberState(
                name.charAt(0),
                name,
                name + ":2379",
                status.build(),
                MemberMetrics.parse(metrics, "etcd_", "cetera_"),
                List.of(members));
    }

    private static Sample idleSample(MemberState member) {
        return new Sample(member, member);
    }

    private static Sample advancingSample(String name, long from, long to) {
        return new Sample(member(name, status(from, from), ""), member(name, status(to, to), ""));
    }

    private static List<String> findingsOf(Consumer<Findings> check) {
        return findingsOf("", check);
    }

    private static List<String> findingsOf(String target, Consumer<Findings> check) {
        var findings = new Findings(Releases.byName(target));
        check.accept(findings);
        return findings.sorted().stream()
                .map(finding -> (finding.severity() + " " + finding.check() + " " + finding.member()).strip())
                .toList();
    }

    @Test
    void highWriteRateIsNotReportedAsLag() {
        var samples = List.of(
                advancingSample("a", 5000, 90_000), advancingSample("b", 100, 4000), advancingSample("c", 100, 3999));
        assertThat(findingsOf(findings -> AvailabilityChecks.run(3, samples, findings)))
                .containsExactly("WARNING member-lagging c");
    }

    @Test
    void anIsolatedMemberPreventsAChangeOfRelease() {
        var samples = List.of(
                advancingSample("a", 5, 5), idleSample(member("b", status(5, 5).setLeader(0), "")));
        assertThat(findingsOf(findings -> AvailabilityChecks.run(3, samples, findings)))
                .containsExactly("WARNING member-isolated b");
        assertThat(findingsOf("3.7", findings -> AvailabilityChecks.run(3, samples, findings)))
                .containsExactly("UNSAFE member-isolated b");
    }

    @Test
    void checksFallBackToMetricsWhenStatusIsDenied() {
        var metrics = MemberMetrics.parse("""
                # TYPE etcd_server_has_leader gauge
                etcd_server_has_leader 1
                etcd_server_id{server_id="ffffffffffffffff"} 1
                etcd_server_proposals_applied_total 1.2e+06
                etcd_server_version{server_version="3.4.45"} 1
                etcd_mvcc_db_total_size_in_bytes 9e+08
                etcd_server_quota_backend_bytes 1e+09
                etcd_other NaN
                """, "etcd_");
        var member = new MemberState(metrics.memberId(), "a", "a:2379", null, metrics, List.of());
        assertThat(member.id()).isEqualTo(-1);
        assertThat(member.release()).hasToString("3.4.45");
        var samples = List.of(idleSample(member), advancingSample("b", 1_300_000, 1_300_000));
        assertThat(findingsOf(findings -> AvailabilityChecks.run(2, samples, findings)))
                .containsExactly("WARNING member-lagging a");
        assertThat(findingsOf(findings -> StorageChecks.run(member, null, findings)))
                .containsExactly("WARNING quota a");
    }

    @Test
    void revisionMismatchIsReportedOnlyIfBothSamplesShowIt() {
        var diverged = member("b", status(10, 8), "");
        assertThat(findingsOf(findings ->
                        ConsistencyChecks.run(List.of(advancingSample("a", 10, 10), idleSample(diverged)), findings)))
                .containsExactly("UNSAFE revision-mismatch");
        var applying = new Sample(member("b", status(10, 10), ""), member("b", status(10, 11), ""));
        assertThat(findingsOf(findings -> ConsistencyChecks.run(
                        List.of(advancingSample("a", 10, 10), applying, advancingSample("c", 8, 8)), findings)))
                .isEmpty();
    }

    @Test
    void authRevisionsAndMemberListsAreComparedAmongCurrentMembers() {
        var voter = Member.newBuilder().setID(1).build();
        var learner = voter.toBuilder().setIsLearner(true).build();
        var first = idleSample(member("a", status(10, 10), "etcd_debugging_auth_revision 5", voter));
        var differing = idleSample(member("b", status(10, 10), "etcd_debugging_auth_revision 7", learner));
        var behind = idleSample(member("c", status(9, 9), "etcd_debugging_auth_revision 4", learner));
        assertThat(findingsOf(findings ->
                        ConsistencyChecks.run(List.of(first, behind, advancingSample("d", 10, 10)), findings)))
                .isEmpty();
        assertThat(findingsOf(findings -> ConsistencyChecks.run(List.of(first, differing), findings)))
                .containsExactly("WARNING auth-revision-mismatch", "WARNING member-list-mismatch");
    }

    @Test
    void onlyHashesOfTheSameRangeAreCompared() {
        var first = new MemberHash(1, "a", new KvHash(111, 20, 10));
        var differing = new MemberHash(2, "b", new KvHash(222, 20, 10));
        var compactedLater = new MemberHash(3, "c", new KvHash(333, 20, 15));
        assertThat(findingsOf(findings -> HashCheck.compare(List.of(first, compactedLater), findings)))
                .containsExactly("INFO not-checked");
        assertThat(findingsOf(findings -> HashCheck.compare(List.of(first, differing), findings)))
                .containsExactly("UNSAFE hash-mismatch");
    }

    @Test
    void theHashedRevisionIsOneThatAllAdvancingMembersHave() {
        var a = member("a", status(1, 1), "");
        var b = member("b", status(1, 1), "");
        var stalled = member("c", status(1, 1), "");
        var members = List.of(a, b, stalled);
        var before = Map.of(a.id(), 50L, b.id(), 50L, stalled.id(), 7L);
        var now = Map.of(a.id(), 61L, b.id(), 60L, stalled.id(), 7L);
        assertThat(HashCheck.commonRevision(members, before, now)).isEqualTo(7);
        assertThat(findingsOf(findings -> assertThat(HashCheck.withoutStalled(members, before, now, findings))
                        .containsExactly(a, b)))
                .containsExactly("INFO not-checked c");
        assertThat(HashCheck.commonRevision(List.of(a, b), before, now)).isEqualTo(60);
        assertThat(HashCheck.commonRevision(List.of(a, b), now, before)).isEqualTo(50);
        assertThat(HashCheck.commonRevision(List.of(a, b), before, before))
                .as("the latest, when idle")
                .isZero();
    }

    private static List<String> storageFindings(StatusResponse.Builder status, long compactRevision, String metrics) {
        return findingsOf(findings ->
                StorageChecks.run(member("a", status, metrics), new KvHash(0, 0, compactRevision), findings));
    }

    @Test
    void highQuotaUsageAndFragmentationAreReported() {
        assertThat(storageFindings(status(1, 1).setDbSize(799).setDbSizeQuota(1000), -1, ""))
                .isEmpty();
        assertThat(storageFindings(status(1, 1).setDbSize(800).setDbSizeQuota(1000), -1, ""))
                .containsExactly("WARNING quota a");
        assertThat(storageFindings(status(1, 1).setDbSize(2_000_000_000), -1, ""))
                .containsExactly("WARNING quota a");
        assertThat(storageFindings(status(1, 1).setDbSize(2_000_000_000).setDbSizeQuota(-1), -1, ""))
                .isEmpty();
        assertThat(storageFindings(status(1, 1).setDbSize(5_000_000_000L), -1, ""))
                .isEmpty();
        assertThat(storageFindings(status(1, 1).setDbSize(300_000_000).setDbSizeInUse(100_000_000), -1, ""))
                .containsExactly("INFO fragmentation a");
        assertThat(storageFindings(status(1, 1).setDbSize(300_000).setDbSizeInUse(100), -1, ""))
                .isEmpty();
    }

    @Test
    void longUncompactedHistoryIsReported() {
        assertThat(storageFindings(status(1, 100_000), -1, "")).isEmpty();
        assertThat(storageFindings(status(1, 100_001), -1, "")).containsExactly("WARNING no-compaction a");
        assertThat(storageFindings(status(1, 500_000).setDbSize(49).setDbSizeQuota(100), 7, ""))
                .isEmpty();
        assertThat(storageFindings(status(1, 500_000).setDbSize(50).setDbSizeQuota(100), 7, ""))
                .containsExactly("WARNING no-compaction a");
    }

    @Test
    void slowDiskIsReportedAboveOnePercentOfSlowSyncs() {
        var fsyncs =
                "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.128\"} %d\netcd_disk_wal_fsync_duration_seconds_count %d";
        assertThat(storageFindings(status(1, 1), -1, fsyncs.formatted(990, 1000)))
                .isEmpty();
        assertThat(storageFindings(status(1, 1), -1, fsyncs.formatted(989, 1000)))
                .containsExactly("WARNING slow-disk a");
        assertThat(storageFindings(status(1, 1), -1, fsyncs.formatted(50, 99))).isEmpty();
        var commits = fsyncs.replace("wal_fsync", "backend_commit").replace("128", "256");
        assertThat(storageFindings(status(1, 1), -1, commits.formatted(900, 1000)))
                .containsExactly("WARNING slow-disk a");
    }

    @Test
    void buggyAndMixedPatchReleasesAreReported() {
        var oldPatch = member("a", status(1, 1).setVersion("3.5.2"), "etcd_debugging_auth_revision 3");
        var lastPatch = member("b", status(1, 1).setVersion("3.5.37"), "");
        assertThat(findingsOf("3.6", findings -> ReleaseChecks.checkPatchRelease(oldPatch, findings)))
                .containsExactly("WARNING patch-bugs a", "WARNING upgrade-path a");
        assertThat(findingsOf("3.6", findings -> ReleaseChecks.checkPatchRelease(lastPatch, findings)))
                .isEmpty();
        assertThat(findingsOf(findings -> ReleaseChecks.checkPatchMix(List.of(oldPatch, lastPatch), findings)))
                .containsExactly("WARNING patch-mix");
        var withoutUsers = member("a", status(1, 1).setVersion("3.5.2"), "etcd_debugging_auth_revision 1");
        assertThat(findingsOf(findings -> ReleaseChecks.checkPatchMix(List.of(withoutUsers, lastPatch), findings)))
                .isEmpty();
    }

    @Test
    void faultsThatFailoverHidesAreReported() {
        var samples = List.of(
                idleSample(member("a", status(5, 5), "cetera_failover_cut_link{Remote=\"62\"} 1\n")),
                idleSample(member("b", status(5, 5), "cetera_failover_slow_disk 1\n")),
                idleSample(member("c", status(5, 5), "cetera_failover_cut_link{Remote=\"62\"} 0\n")));
        assertThat(findingsOf(findings -> AvailabilityChecks.run(3, samples, findings)))
                .containsExactlyInAnyOrder("WARNING link-cut a", "WARNING slow-disk b");
    }

    @Test
    void twoClustersWithOneIdAreUnsafe() {
        var a = Member.newBuilder().setID('a').build();
        var b = Member.newBuilder().setID('b').build();
        var alone = member("a", status(5, 5).setLeader('a'), "cetera_split_peers 0\n", a);
        for (var other : List.of(
                member("b", status(5, 5).setLeader('b'), "", b),
                member("b", status(5, 5).setLeader('b'), "cetera_split_peers 1\n", a, b))) {
            assertThat(findingsOf(findings -> SplitClusterCheck.run(List.of(alone, other), findings)))
                    .containsExactly("UNSAFE split-cluster");
        }
        var justRemoved = member("b", status(5, 5).setLeader('b'), "", a, b);
        assertThat(findingsOf(findings -> SplitClusterCheck.run(List.of(alone, justRemoved), findings)))
                .isEmpty();
    }

    private static String remedyForCorruptAlarmOf(long memberId) {
        var findings = new Findings(null);
        findings.describeMember(0xa, "a", List.of("http://a:2380"));
        var alarm = AlarmMember.newBuilder().setMemberID(memberId).setAlarm(AlarmType.CORRUPT);
        AlarmChecks.report(alarm.build(), "name", new AlarmChecks.SpaceUsage(1, 0, ""), findings);
        return findings.sorted().getFirst().remedy();
    }

    @Test
    void theAlarmOfAMemberThatIsGoneOnlyNeedsDisarming() {
        assertThat(remedyForCorruptAlarmOf(0xb))
                .startsWith("ceteractl alarm disarm")
                .doesNotContain("member remove");
        assertThat(remedyForCorruptAlarmOf(0xa)).contains("member remove a").endsWith("ceteractl alarm disarm");
    }
}
