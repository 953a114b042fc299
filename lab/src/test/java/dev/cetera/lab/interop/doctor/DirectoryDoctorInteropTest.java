package dev.cetera.lab.interop.doctor;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.lab.interop.Ceteractl.doctorOnDataDirs;
import static dev.cetera.lab.interop.doctor.LiveDoctorInteropTest.FAST_START;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.leasepb.Lease;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.disk.Disk;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lease.LeaseRow;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Lets real etcd releases write faulty data directories, and checks what the doctor finds in them. A backend is edited
/// only for faults that the installed releases cannot be made to cause.
@Tag("interop")
class DirectoryDoctorInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private Cluster startSingleMember(String release) throws IOException {
        return LiveDoctorInteropTest.startSingleMember(scope, Program.etcd(release));
    }

    @Test
    void etcdctl34RestoreLeavesAZombieMemberThatCeteraRemoves() throws Exception {
        var original = startSingleMember("3.4").member(0);
        var backup = scope.directory().resolve("backup.db");
        Ceteractl.forMember(original).runOk("put key value");
        Ceteractl.forMember(original).runOk("snapshot save " + backup);
        original.kill();
        var restored = scope.closing(Member.create(scope.directory(), "restored"));
        var restore = new ProcessBuilder(
                        ReferencePrograms.path("etcd-3.4", "etcdctl").toString(),
                        "snapshot",
                        "restore",
                        backup.toString(),
                        "--name=restored",
                        "--data-dir=" + restored.dataDir(),
                        "--initial-cluster=restored=" + restored.peerUrl(),
                        "--initial-advertise-peer-urls=" + restored.peerUrl())
                .redirectErrorStream(true)
                .redirectOutput(scope.directory().resolve("restore.log").toFile());
        assertThat(restore.start().waitFor()).isZero();
        assertThat(doctorOnDataDirs("", restored).findings())
                .extracting(Finding::check)
                .containsExactly("zombie-member", "stale-member-row", "no-checksums");

        restored.start(Program.etcd("3.4"), FAST_START);
        restored.terminate();
        var report = doctorOnDataDirs("--target 3.6", restored);
        assertThat(report.problems()).containsExactly("UNSAFE zombie-member restored", "UNSAFE v2-entries restored");
        assertThat(report.messages("zombie-member").getFirst()).contains("(m1 " + original.peerUrl() + ")");

        restored.start(Program.underTest(), FAST_START);
        restored.terminate();
        assertThat(doctorOnDataDirs("", restored).problems()).isEmpty();
    }

    @Test
    void doctorFindsLearnerFlagClearedByEtcd34MemberUpdate() throws Exception {
        var cluster = startSingleMember("3.4");
        var member = cluster.member(0);
        var learner = cluster.addLearner("learner", member);
        var id = Long.toHexString(cluster.idOf(learner, member));
        Ceteractl.forMember(member)
                .runOk("member update " + id + " --peer-urls "
                        + learner.peerUrl().replace("http:", "https:"));
        Ceteractl.forMember(member).runOk("put key value");
        member.terminate();

        var report = doctorOnDataDirs("--target 3.6", member);
        assertThat(report.problems()).contains("UNSAFE learner-mismatch m1", "UNSAFE member-not-started " + id);
        assertThat(report.messages("learner-mismatch"))
                .hasSize(2)
                .allMatch(message -> message.endsWith("as a voter, but it is a learner"));
        assertThat(doctorOnDataDirs("--target 3.3", member).problems())
                .contains("UNSAFE learners", "UNSAFE newer-version m1", "UNSAFE newer-entries m1");
    }

    @Test
    void v2MembershipEntriesOf35AreOnlyAWarningForTarget37() throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "m1"));
        member.start(Program.etcd("3.5"), FAST_START);
        Ceteractl.forMember(member).runOk("put key value");
        member.terminate();
        member.start(Program.etcd("3.6"), FAST_START);
        member.kill();
        assertThat(doctorOnDataDirs("--target 3.7", member).problems()).containsExactly("WARNING v2-entries m1");

        member.start(Program.etcd("3.7"), FAST_START);
        assertThat(member.logFrom(0)).contains("dropping legacy v2 WAL request");
        assertThat(Ceteractl.forMember(member).runOk("get key")).contains("value");
    }

    @Test
    void doctorFindsUpgradeBlockersInAnEtcd33DataDir() throws Exception {
        var cluster = startSingleMember("3.3");
        var member = cluster.member(0);
        var ctl = Ceteractl.forMember(member);
        ctl.runOk("user add alice:secret");
        ctl.runOk("role add inverted");
        var permission = Permission.newBuilder().setKey(copyFromUtf8("b")).setRangeEnd(copyFromUtf8("a"));
        var _ = AuthGrpc.newBlockingStub(cluster.connection(member).channel())
                .roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("inverted")
                        .setPerm(permission)
                        .build());
        ctl.runOk("put key value");
        member.terminate();

        var report = doctorOnDataDirs("--target 3.5", member);
        assertThat(report.problems()).containsExactly("WARNING empty-permissions");
        assertThat(report.messages("users-without-options").getFirst()).endsWith(": alice");

        // The health check at the start has added a v2 entry.
        assertThat(doctorOnDataDirs("--target 3.6", member).problems())
                .containsExactly("UNSAFE v2-entries m1", "WARNING empty-permissions");
        member.launch(Program.etcd("3.6"));
        assertThat(member.awaitExit()).isNotZero();
        assertThat(member.logFrom(0)).contains("detected disallowed v2 WAL");

        member.start(Program.etcd("3.3"));
        Ceteractl.runV2(member, "set /_hidden value");
        assertThat(ctl.doctor("--target 3.6").messages("not-checked"))
                .anyMatch(message -> message.startsWith("hidden v2 keys"));
        member.kill();
        assertThat(doctorOnDataDirs("--target 3.6", member).problems()).contains("UNSAFE v2-content");
    }

    @Test
    void doctorFindsMissingConfStateAfterUpgradeFrom34To35() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 1, FAST_START));
        var member = cluster.start(List.of(Program.etcd("3.4").withFlags("--snapshot-count=1")))
                .member(0);
        cluster.connection(member).putAll(5, LiveDoctorInteropTest::put);
        member.terminate();
        member.start(Program.etcd("3.5").withFlags("--snapshot-count=1"));
        cluster.eventually(
                "the cluster version is 3.5",
                () -> member.get("/version").body().contains("\"3.5.0\""));
        cluster.connection(member).putAll(5, LiveDoctorInteropTest::put);
        member.terminate();

        assertThat(doctorOnDataDirs("--target 3.6", member).problems())
                .containsExactly("WARNING missing-conf-state m1");
    }

    @Test
    void doctorFindsNewerVersionAndStaleMemberRowsInA36DataDir() throws Exception {
        var cluster = startSingleMember("3.6");
        var member = cluster.member(0);
        long id = cluster.idOf(member, member);
        member.terminate();
        assertThat(doctorOnDataDirs("--target 3.7", member).findings())
                .extracting(Finding::check)
                .containsExactly("no-checksums");
        assertThat(doctorOnDataDirs("--target 3.4", member).problems())
                .containsExactly("UNSAFE newer-version m1", "UNSAFE newer-entries m1");

        var key = Long.toHexString(id).getBytes(ISO_8859_1);
        try (var backend = Backend.open(Disk.real(), member.dataDir().resolve("member/snap/db"))) {
            var row = new dev.cetera.cluster.Member(
                    id, List.of("http://old.invalid:2380"), "m1", List.of(member.endpoint()), true);
            backend.put(Bucket.MEMBERS, key, row.json().getBytes(ISO_8859_1));
            backend.put(Bucket.MEMBERS_REMOVED, key, "removed".getBytes(ISO_8859_1));
            var lease = Lease.newBuilder().setID(1).setTTL(600).setRemainingTTL(300);
            backend.put(Bucket.LEASE, LeaseRow.key(1), lease.build().toByteArray());
            backend.consistentIndex(backend.consistentIndex());
            backend.commit();
        }
        var report = doctorOnDataDirs("--target 3.7", member);
        assertThat(report.problems())
                .containsExactly(
                        "UNSAFE learner-mismatch m1",
                        "UNSAFE stale-member-row m1",
                        "UNSAFE stale-member-row m1",
                        "WARNING lease-checkpoints");
        assertThat(report.messages("learner-mismatch").getFirst()).endsWith("as a learner, but it is a voter");
    }

    @Test
    void aRemovedMemberAndDirectoriesOfDifferentClustersAreReported() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 2, "--strict-reconfig-check=false"))
                .start(Collections.nCopies(2, Program.etcd("3.5")));
        // A follower may exit before it learns that its removal is committed.
        var removed = cluster.leader();
        var remaining = cluster.membersExcept(removed).getFirst();
        var id = Long.toHexString(cluster.idOf(removed, removed));
        Ceteractl.forMember(remaining).runOk("member remove " + id);
        int _ = removed.awaitExit();
        assertThat(doctorOnDataDirs("", removed).problems()).containsExactly("UNSAFE member-removed " + id);

        remaining.terminate();
        var foreign = scope.closing(Member.create(scope.directory(), "foreign"));
        foreign.start(Program.etcd("3.5"), FAST_START);
        foreign.terminate();
        assertThat(doctorOnDataDirs("", remaining, foreign).problems()).containsExactly("UNSAFE cluster-id-mismatch");
    }

    @Test
    void doctorSeesAlarmChangesThatAreOnlyInTheWal() throws Exception {
        var cluster = LiveDoctorInteropTest.startSingleMember(
                scope, Program.etcd("3.4").withFlags("--backend-batch-interval=1h"));
        var member = cluster.member(0);
        LiveDoctorInteropTest.raiseCorruptAlarm(cluster, member);
        member.kill();
        assertThat(doctorOnDataDirs("", member).problems()).containsExactly("UNSAFE alarm-corrupt m1");

        // A clean shutdown commits the alarm to the backend. The member is not healthy while it is raised.
        launchWithAlarm(cluster, member);
        member.terminate();
        launchWithAlarm(cluster, member);
        Ceteractl.forMember(member).runOk("alarm disarm");
        member.kill();
        assertThat(doctorOnDataDirs("", member).problems()).isEmpty();
    }

    private static void launchWithAlarm(Cluster cluster, Member member) throws IOException {
        member.launch(member.program());
        cluster.eventually(
                "the alarm is listed",
                () -> Ceteractl.forMember(member).runOk("alarm list").contains("CORRUPT"));
    }

    @Test
    void doctorAcceptsATornWalTailAndReportsOtherCorruption() throws Exception {
        var member = startSingleMember("3.5").member(0);
        Ceteractl.forMember(member).runOk("put first EARLY");
        Ceteractl.forMember(member).runOk("put second " + "x".repeat(4000) + "LATE");
        member.kill();
        var segment = member.dataDir().resolve("member/wal/0000000000000000-0000000000000000.wal");

        // A power loss leaves the last sectors of a write unwritten.
        overwrite(segment, (offsetOf("LATE", segment) - 1024) / 512 * 512L, new byte[4096]);
        assertThat(doctorOnDataDirs("", member).findings())
                .extracting(Finding::check)
                .containsExactly("no-checksums");

        overwrite(segment, offsetOf("EARLY", segment), "WRONG".getBytes(ISO_8859_1));
        var report = doctorOnDataDirs("", member);
        assertThat(report.problems()).containsExactly("UNSAFE directory-damaged");
        assertThat(report.messages("directory-damaged").getFirst()).contains(segment.toString());
    }

    private static int offsetOf(String text, Path file) throws IOException {
        try (var in = Files.newInputStream(file)) {
            int offset = new String(in.readNBytes(1 << 20), ISO_8859_1).indexOf(text);
            assertThat(offset).as("offset of %s in %s", text, file).isPositive();
            return offset;
        }
    }

    private static void overwrite(Path file, long offset, byte[] bytes) throws IOException {
        try (var out = new RandomAccessFile(file.toFile(), "rw")) {
            out.seek(offset);
            out.write(bytes);
        }
    }

    @Test
    @Tag("release")
    void doctorFindsADivergedMemberAndRecoversFromAnother() throws Exception {
        // Without the strict check, a member can be added without waiting 5 s after the previous one.
        var cluster = scope.closing(Cluster.of(scope.directory(), 3, "--strict-reconfig-check=false"))
                .start(Collections.nCopies(3, Program.etcd("3.5")));
        var best = cluster.leader();
        var lagging = cluster.membersExcept(best).getFirst();
        var diverged = cluster.membersExcept(best).getLast();
        var ctl = Ceteractl.forMember(best);
        ctl.runOk("put key ORIGINAL");
        cluster.awaitConvergence();
        diverged.terminate();
        var backend = diverged.dataDir().resolve("member/snap/db");
        Files.writeString(backend, Files.readString(backend, ISO_8859_1).replace("ORIGINAL", "MODIFIED"), ISO_8859_1);
        diverged.start(diverged.program());
        assertThat(ctl.doctor("").faults()).containsExactly("UNSAFE hash-mismatch " + diverged.name());

        lagging.terminate();
        cluster.connection(best).putAll(20, LiveDoctorInteropTest::put);
        var data = ctl.runOk("get --prefix key");
        // The leader hands over to the diverged member, whose log then is the longest.
        best.terminate();
        diverged.kill();

        var report = doctorOnDataDirs("", lagging, diverged, best);
        assertThat(report.problems()).containsExactly("UNSAFE hash-mismatch " + diverged.name());
        assertThat(doctorOnDataDirs("", lagging, diverged)
                        .findingsOf("recovery")
                        .getFirst()
                        .member())
                .isEqualTo(diverged.name());
        var recovery = report.findingsOf("recovery").getFirst();
        assertThat(recovery.member()).isEqualTo(best.name());

        for (var step :
                recovery.remedy().lines().filter(line -> !line.startsWith("#")).toList()) {
            runStep(cluster, step);
        }
        cluster.awaitConvergence();
        assertThat(Ceteractl.forMember(diverged).runOk("get --prefix key"))
                .isEqualTo(data)
                .contains("ORIGINAL");
        assertThat(ctl.runOk("member list").lines()).hasSize(3);
        assertThat(ctl.doctor("").faults()).isEmpty();
    }

    private static void runStep(Cluster cluster, String step) throws Exception {
        var arguments = new ArrayList<>(List.of(step.split(" ", -1)));
        switch (arguments.getFirst()) {
            case "cetera" -> {
                var name = arguments.get(arguments.indexOf("--name") + 1);
                var member = cluster.members().stream()
                        .filter(candidate -> candidate.name().equals(name))
                        .findFirst()
                        .orElseThrow();
                // The member supplies OTHER_FLAGS, and the step's flags override them.
                var program = arguments.contains("--initial-cluster") ? member.program() : Program.underTest();
                cluster.awaitListed(member);
                member.start(program, arguments.subList(2, arguments.size()).toArray(String[]::new));
            }
            case "ceteractl" ->
                Ceteractl.OFFLINE.withFlags("--command-timeout=20s").runOk(step.substring("ceteractl ".length()));
            default ->
                assertThat(new ProcessBuilder("sh", "-c", step).start().waitFor())
                        .as(step)
                        .isZero();
        }
    }
}
