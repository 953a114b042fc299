package dev.cetera.lab.interop.doctor;

import static dev.cetera.lab.interop.Ceteractl.onDirectories;
import static dev.cetera.lab.interop.doctor.LiveDoctorInteropTest.FAST_START;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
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
import dev.cetera.testkit.Evidence;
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
    final Evidence evidence = new Evidence();

    private Cluster single(String release) throws IOException {
        return LiveDoctorInteropTest.single(evidence, Program.etcd(release));
    }

    @Test
    void aRestoreByEtcdctl34LeavesAZombieThatCeteraRemoves() throws Exception {
        var old = single("3.4").member(0);
        var backup = evidence.directory().resolve("backup.db");
        Ceteractl.at(old).ok("put key value");
        Ceteractl.at(old).ok("snapshot save " + backup);
        old.kill();
        var restored = evidence.closing(Member.in(evidence.directory(), "restored"));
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
                .redirectOutput(evidence.directory().resolve("restore.log").toFile());
        assertThat(restore.start().waitFor()).isZero();
        assertThat(onDirectories("", restored).findings())
                .extracting(Finding::check)
                .containsExactly("zombie-member", "stale-member-row", "no-checksums");

        restored.start(Program.etcd("3.4"), FAST_START);
        restored.terminate();
        var report = onDirectories("--target 3.6", restored);
        assertThat(report.problems()).containsExactly("UNSAFE zombie-member restored", "UNSAFE v2-entries restored");
        assertThat(report.messages("zombie-member").getFirst()).contains("(m1 " + old.peerUrl() + ")");

        restored.start(Program.underTest(), FAST_START);
        restored.terminate();
        assertThat(onDirectories("", restored).problems()).isEmpty();
    }

    @Test
    void aMemberUpdateOfEtcd34ClearsTheMarkOfALearner() throws Exception {
        var cluster = single("3.4");
        var member = cluster.member(0);
        var learner = cluster.addLearner("learner", member);
        var id = Long.toHexString(cluster.idOf(learner, member));
        Ceteractl.at(member)
                .ok("member update " + id + " --peer-urls " + learner.peerUrl().replace("http:", "https:"));
        Ceteractl.at(member).ok("put key value");
        member.terminate();

        var report = onDirectories("--target 3.6", member);
        assertThat(report.problems()).contains("UNSAFE learner-mismatch m1", "UNSAFE member-not-started " + id);
        assertThat(report.messages("learner-mismatch"))
                .hasSize(2)
                .allMatch(each -> each.endsWith("as a voter, but it is a learner"));
        assertThat(onDirectories("--target 3.3", member).problems())
                .contains("UNSAFE learners", "UNSAFE newer-version m1", "UNSAFE newer-entries m1");
    }

    @Test
    void theLastPatchOf37SkipsTheMembershipEntriesOf35() throws Exception {
        var member = evidence.closing(Member.in(evidence.directory(), "m1"));
        member.start(Program.etcd("3.5"), FAST_START);
        Ceteractl.at(member).ok("put key value");
        member.terminate();
        member.start(Program.etcd("3.6"), FAST_START);
        member.kill();
        assertThat(onDirectories("--target 3.7", member).problems()).containsExactly("WARNING v2-entries m1");

        member.start(Program.etcd("3.7"), FAST_START);
        assertThat(member.logFrom(0)).contains("dropping legacy v2 WAL request");
        assertThat(Ceteractl.at(member).ok("get key")).contains("value");
    }

    @Test
    void whatEtcd33LeavesBehind() throws Exception {
        var cluster = single("3.3");
        var member = cluster.member(0);
        var ctl = Ceteractl.at(member);
        ctl.ok("user add alice:secret");
        ctl.ok("role add inverted");
        var permission =
                Permission.newBuilder().setKey(ByteString.copyFromUtf8("b")).setRangeEnd(ByteString.copyFromUtf8("a"));
        var _ = AuthGrpc.newBlockingStub(cluster.direct(member).channel())
                .roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("inverted")
                        .setPerm(permission)
                        .build());
        ctl.ok("put key value");
        member.terminate();

        var report = onDirectories("--target 3.5", member);
        assertThat(report.problems()).containsExactly("WARNING empty-permissions");
        assertThat(report.messages("users-without-options").getFirst()).endsWith(": alice");

        // The health check at the start has added a v2 entry.
        assertThat(onDirectories("--target 3.6", member).problems())
                .containsExactly("UNSAFE v2-entries m1", "WARNING empty-permissions");
        member.launch(Program.etcd("3.6"));
        assertThat(member.awaitExit()).isNotZero();
        assertThat(member.logFrom(0)).contains("detected disallowed v2 WAL");

        member.start(Program.etcd("3.3"));
        Ceteractl.v2(member, "set /_hidden value");
        assertThat(ctl.doctor("--target 3.6").messages("not-checked"))
                .anyMatch(each -> each.startsWith("hidden v2 keys"));
        member.kill();
        assertThat(onDirectories("--target 3.6", member).problems()).contains("UNSAFE v2-content");
    }

    @Test
    void etcd35OnADirectoryOf34HasNoConfState() throws Exception {
        var cluster = evidence.closing(Cluster.of(evidence.directory(), 1, FAST_START));
        var member = cluster.start(List.of(Program.etcd("3.4").withFlags("--snapshot-count=1")))
                .member(0);
        cluster.direct(member).putAll(5, LiveDoctorInteropTest::put);
        member.terminate();
        member.start(Program.etcd("3.5").withFlags("--snapshot-count=1"));
        cluster.eventually(
                "the cluster version is 3.5",
                () -> member.get("/version").body().contains("\"3.5.0\""));
        cluster.direct(member).putAll(5, LiveDoctorInteropTest::put);
        member.terminate();

        assertThat(onDirectories("--target 3.6", member).problems()).containsExactly("WARNING missing-conf-state m1");
    }

    @Test
    void aDirectoryOfEtcd36() throws Exception {
        var cluster = single("3.6");
        var member = cluster.member(0);
        long id = cluster.idOf(member, member);
        member.terminate();
        assertThat(onDirectories("--target 3.7", member).findings())
                .extracting(Finding::check)
                .containsExactly("no-checksums");
        assertThat(onDirectories("--target 3.4", member).problems())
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
        var report = onDirectories("--target 3.7", member);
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
        var cluster = evidence.closing(Cluster.of(evidence.directory(), 2, "--strict-reconfig-check=false"))
                .start(Collections.nCopies(2, Program.etcd("3.5")));
        // A follower may exit before it learns that its removal is committed.
        var removed = cluster.leader();
        var remaining = cluster.others(removed).getFirst();
        var id = Long.toHexString(cluster.idOf(removed, removed));
        Ceteractl.at(remaining).ok("member remove " + id);
        int _ = removed.awaitExit();
        assertThat(onDirectories("", removed).problems()).containsExactly("UNSAFE member-removed " + id);

        remaining.terminate();
        var foreign = evidence.closing(Member.in(evidence.directory(), "foreign"));
        foreign.start(Program.etcd("3.5"), FAST_START);
        foreign.terminate();
        assertThat(onDirectories("", remaining, foreign).problems()).containsExactly("UNSAFE cluster-id-mismatch");
    }

    @Test
    void alarmChangesThatAreOnlyInTheWalCount() throws Exception {
        var cluster =
                LiveDoctorInteropTest.single(evidence, Program.etcd("3.4").withFlags("--backend-batch-interval=1h"));
        var member = cluster.member(0);
        LiveDoctorInteropTest.raiseCorruptAlarm(cluster, member);
        member.kill();
        assertThat(onDirectories("", member).problems()).containsExactly("UNSAFE alarm-corrupt m1");

        // A clean shutdown commits the alarm to the backend. The member is not healthy while it is raised.
        launchWithAlarm(cluster, member);
        member.terminate();
        launchWithAlarm(cluster, member);
        Ceteractl.at(member).ok("alarm disarm");
        member.kill();
        assertThat(onDirectories("", member).problems()).isEmpty();
    }

    private static void launchWithAlarm(Cluster cluster, Member member) throws IOException {
        member.launch(member.program());
        cluster.eventually(
                "the alarm is listed",
                () -> Ceteractl.at(member).ok("alarm list").contains("CORRUPT"));
    }

    @Test
    void aTornTailIsLeftAloneAndOtherDamageIsReported() throws Exception {
        var member = single("3.5").member(0);
        Ceteractl.at(member).ok("put first EARLY");
        Ceteractl.at(member).ok("put second " + "x".repeat(4000) + "LATE");
        member.kill();
        var segment = member.dataDir().resolve("member/wal/0000000000000000-0000000000000000.wal");

        // A power loss leaves the last sectors of a write unwritten.
        overwrite(segment, (offsetOf("LATE", segment) - 1024) / 512 * 512L, new byte[4096]);
        assertThat(onDirectories("", member).findings())
                .extracting(Finding::check)
                .containsExactly("no-checksums");

        overwrite(segment, offsetOf("EARLY", segment), "WRONG".getBytes(ISO_8859_1));
        var report = onDirectories("", member);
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
    void aDivergedMemberIsFoundAndPassedOverByTheRecovery() throws Exception {
        // Without the strict check, a member can be added without waiting 5 s after the previous one.
        var cluster = evidence.closing(Cluster.of(evidence.directory(), 3, "--strict-reconfig-check=false"))
                .start(Collections.nCopies(3, Program.etcd("3.5")));
        var best = cluster.leader();
        var behind = cluster.others(best).getFirst();
        var diverged = cluster.others(best).getLast();
        var ctl = Ceteractl.at(best);
        ctl.ok("put key ORIGINAL");
        cluster.awaitSame();
        diverged.terminate();
        var backend = diverged.dataDir().resolve("member/snap/db");
        Files.writeString(backend, Files.readString(backend, ISO_8859_1).replace("ORIGINAL", "MODIFIED"), ISO_8859_1);
        diverged.start(diverged.program());
        assertThat(ctl.doctor("").faults()).containsExactly("UNSAFE hash-mismatch " + diverged.name());

        behind.terminate();
        cluster.direct(best).putAll(20, LiveDoctorInteropTest::put);
        var data = ctl.ok("get --prefix key");
        // The leader hands over to the diverged member, whose log then is the longest.
        best.terminate();
        diverged.kill();

        var report = onDirectories("", behind, diverged, best);
        assertThat(report.problems()).containsExactly("UNSAFE hash-mismatch " + diverged.name());
        assertThat(onDirectories("", behind, diverged).of("recovery").getFirst().member())
                .isEqualTo(diverged.name());
        var recovery = report.of("recovery").getFirst();
        assertThat(recovery.member()).isEqualTo(best.name());

        for (var step :
                recovery.remedy().lines().filter(line -> !line.startsWith("#")).toList()) {
            runStep(cluster, step);
        }
        cluster.awaitSame();
        assertThat(Ceteractl.at(diverged).ok("get --prefix key"))
                .isEqualTo(data)
                .contains("ORIGINAL");
        assertThat(ctl.ok("member list").lines()).hasSize(3);
        assertThat(ctl.doctor("").faults()).isEmpty();
    }

    private static void runStep(Cluster cluster, String step) throws Exception {
        var words = new ArrayList<>(List.of(step.split(" ", -1)));
        switch (words.getFirst()) {
            case "cetera" -> {
                var name = words.get(words.indexOf("--name") + 1);
                var member = cluster.members().stream()
                        .filter(each -> each.name().equals(name))
                        .findFirst()
                        .orElseThrow();
                // The member supplies OTHER_FLAGS, and the step's flags override them.
                var program = words.contains("--force-new-cluster") ? Program.underTest() : member.program();
                cluster.awaitListed(member);
                member.start(program, words.subList(2, words.size()).toArray(String[]::new));
            }
            case "ceteractl" ->
                Ceteractl.OFFLINE.with("--command-timeout=20s").ok(step.substring("ceteractl ".length()));
            default ->
                assertThat(new ProcessBuilder("sh", "-c", step).start().waitFor())
                        .as(step)
                        .isZero();
        }
    }
}
