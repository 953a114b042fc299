package dev.cetera.lab.interop.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Ports;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
import dev.cetera.tls.TestAuthority;
import dev.cetera.tls.TestAuthority.Wish;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Causes faults in running clusters, and checks what the doctor reports and that its remedies work.
@Tag("interop")
class LiveDoctorInteropTest {
    /// Only for clusters of one member, which cannot lose an election.
    static final String[] FAST_START = {"--heartbeat-interval=10", "--election-timeout=100"};

    @RegisterExtension
    final Evidence evidence = new Evidence();

    /// Starts a cluster of one member, and waits until its cluster version is decided.
    static Cluster single(Evidence evidence, Program program) throws IOException {
        var cluster = evidence.closing(Cluster.of(evidence.directory(), 1, FAST_START))
                .start(List.of(program));
        cluster.eventually(
                "the cluster has a version",
                () -> cluster.member(0).get("/version").body().contains("\"etcdcluster\":\"3."));
        return cluster;
    }

    private static Program program(String name) {
        return name.equals("cetera") ? Program.underTest() : Program.etcd(name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.2", "3.3", "3.4", "3.5", "3.6", "3.7", "cetera"})
    void aHealthyMemberHasNoFaultsAndAFullOneHas(String release) throws Exception {
        var cluster = single(evidence, program(release).withFlags("--quota-backend-bytes=1000000"));
        var member = cluster.member(0);
        var ctl = Ceteractl.at(member);
        ctl.ok("put key value");
        ctl.ok("compaction 2");
        long index = cluster.status(member).getRaftIndex();

        assertThat(ctl.doctor("--target 3.7").faults()).isEmpty();

        // Before 3.4, alarms can be listed only through the log.
        assertThat(cluster.status(member).getRaftIndex() - index)
                .as("entries added by the doctor")
                .isEqualTo(List.of("3.2", "3.3", "cetera").contains(release) ? 1 : 0);

        var put = "put big " + "x".repeat(100_000);
        cluster.eventually("the quota is exceeded", () -> ctl.run(put).err().contains("space exceeded"));
        cluster.eventually("the alarm is raised", () -> ctl.ok("alarm list").contains("NOSPACE"));
        cluster.eventually(
                "the writes are committed", () -> cluster.status(member).getDbSize() >= 800_000);
        var full = ctl.doctor("");
        assertThat(full.faults()).contains("UNSAFE alarm-nospace m1");
        assertThat(full.messages("alarm-nospace").getFirst()).endsWith("of live keys: \"big\" 100 kB, \"key\" 8 B");
        // Cetera's default at release 3.3 rejects foreign origins.
        assertThat(full.of("open-to-web-pages")).hasSize(release.equals("cetera") ? 0 : 1);
        assertThat(ctl.doctor("--target 3.7").faults())
                .contains("WARNING alarm-nospace m1")
                .noneMatch(each -> each.startsWith("UNSAFE"));
        if (!release.equals("3.2")) {
            assertThat(full.messages("quota")).singleElement().asString().contains("% of the quota of 1.0 MB");
        }

        applyRemedy(ctl, full.of("alarm-nospace").getFirst());
        assertThat(ctl.doctor("").faults()).isEmpty();
        ctl.ok("put key again");

        var inUse = Ceteractl.OFFLINE.run("cluster doctor --data-dir " + member.dataDir());
        assertThat(inUse.code()).isOne();
        assertThat(inUse.err()).contains(member.dataDir() + " is in use");
        member.kill();
        assertThat(Ceteractl.onDirectories("", member).problems()).isEmpty();
    }

    private static void applyRemedy(Ceteractl ctl, Finding finding) {
        finding.remedy()
                .lines()
                .filter(line -> line.startsWith("ceteractl "))
                .forEach(line -> ctl.ok(line.substring("ceteractl ".length()).replaceFirst("#.*", "")));
    }

    @Test
    void stoppedMembersAndAlarms() throws Exception {
        var cluster = evidence.closing(Cluster.of(evidence.directory(), 3))
                .start(Collections.nCopies(3, Program.etcd("3.6")));
        var first = cluster.member(0);
        var ctl = Ceteractl.at(first);
        cluster.moveLeader(first);
        cluster.direct(first).putAll(50, LiveDoctorInteropTest::put);
        assertThat(ctl.doctor("").findings())
                .allMatch(finding -> finding.check().matches("slow-disk|open-to-web-pages"));
        String dead;
        try (var closed = Ports.hold()) {
            dead = "--endpoints=127.0.0.1:" + closed.getLocalPort();
        }
        assertThat(ctl.with(dead).doctor("").faults()).containsExactly("WARNING endpoint-unreachable");

        raiseCorruptAlarm(cluster, cluster.member(1));
        cluster.member(2).kill();
        assertThat(ctl.doctor("").faults()).containsExactly("UNSAFE alarm-corrupt m2", "WARNING member-unreachable m3");
        assertThat(ctl.doctor("").of("alarm-corrupt").getFirst().remedy())
                .contains("ceteractl member add m2 --peer-urls "
                        + cluster.member(1).peerUrl() + " --endpoints=" + first.endpoint());
        ctl.ok("alarm disarm");
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE member-unreachable m3");

        cluster.member(1).kill();
        cluster.eventually("the leader steps down", () -> cluster.status(first).getLeader() == 0);
        var text = ctl.run("cluster doctor");
        assertThat(text.code()).isEqualTo(11);
        assertThat(text.out())
                .startsWith("UNSAFE   no-quorum: no member has a leader; 1 of 3 respond\n")
                .contains(
                        "WARNING  member-unreachable (m2): " + cluster.member(1).endpoint() + ": connection refused")
                .doesNotContain("member remove")
                .endsWith("\nResult: unsafe.\n");

        first.kill();
        var nothing = ctl.run("cluster doctor");
        assertThat(nothing.code()).isEqualTo(2);
        assertThat(nothing.err()).contains("no endpoint responds", "--data-dir");
    }

    static void raiseCorruptAlarm(Cluster cluster, Member member) {
        var request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID(cluster.idOf(member, member));
        var _ = cluster.direct(cluster.member(0)).maintenance(Cluster.PATIENCE).alarm(request.build());
    }

    static PutRequest put(long number) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("key/" + number))
                .setValue(ByteString.copyFromUtf8("value"))
                .build();
    }

    @Test
    void learnersAndMembersThatNeverStarted() throws Exception {
        var cluster = single(
                evidence,
                Program.etcd("3.6").withFlags("--strict-reconfig-check=false").with(Map.of("ETCD_MAX_LEARNERS", "2")));
        var first = cluster.member(0);
        var ctl = Ceteractl.at(first);
        cluster.addLearner("learner", first).start(first.program());
        ctl.ok("put key value");
        assertThat(ctl.doctor("--target 3.4").faults()).isEmpty();
        assertThat(ctl.doctor("--target 3.3").faults()).containsExactly("UNSAFE learners");

        var absent = Long.toHexString(cluster.idOf(cluster.addLearner("absent", first), first));
        assertThat(ctl.doctor("").faults())
                .containsExactly("WARNING member-not-started " + absent, "WARNING learner-not-promoted learner");
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE member-not-started " + absent);
        var report = ctl.doctor("--target 3.5");
        assertThat(report.faults()).containsExactly("UNSAFE member-not-started " + absent, "UNSAFE learners");

        applyRemedy(ctl, report.of("member-not-started").getFirst());
        assertThat(ctl.doctor("--target 3.5").faults()).isEmpty();

        assertThat(ctl.run("member list").err())
                .matches("Learners, which do not vote: \\p{XDigit}+ \\(\"learner\"\\)\n");
        assertThat(ctl.run("member promote other").err())
                .contains("no member has the name or ID \"other\"", "(\"m1\")");
        ctl.ok("member promote learner");
        assertThat(ctl.doctor("").faults()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.3", "cetera"})
    void v2ContentPreventsAReleaseAbove35(String release) throws Exception {
        var member = single(evidence, program(release)).member(0);
        var ctl = Ceteractl.at(member);
        ctl.ok("user add root:secret");
        ctl.ok("auth enable");
        assertThat(ctl.with("--user=root:secret").doctor("").of("open-to-web-pages"))
                .isEmpty();
        assertThat(ctl.with("--user=root:secret").doctor("--target 3.6").faults())
                .as("with v3 users only")
                .isEmpty();
        ctl.with("--user=root:secret").ok("auth disable");

        Ceteractl.v2(member, "mkdir /empty");
        assertThat(ctl.doctor("--target 3.5").faults()).isEmpty();
        assertThat(ctl.doctor("--target 3.6").faults()).containsExactly("UNSAFE v2-content");

        Ceteractl.v2(member, "rm --recursive /empty");
        Ceteractl.v2(member, "user add root:secret");
        assertThat(ctl.doctor("--target 3.7").messages("v2-content"))
                .singleElement()
                .asString()
                .contains("has users or roles");
        Ceteractl.v2(member, "auth enable");
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE v2-content");

        member.kill();
        assertThat(Ceteractl.onDirectories("--target 3.6", member).messages("v2-content"))
                .singleElement()
                .asString()
                .contains("has users or roles");
    }

    @Test
    void anExpiredPeerCertificateIsUnsafe() throws Exception {
        var authority = new TestAuthority(evidence.directory(), "authority");
        var usual = Wish.of("member", "IP:127.0.0.1");
        var valid = authority.sign("member", usual);
        // Valid from a day ago for an hour.
        var expired =
                authority.sign("peer", new Wish("peer", usual.names(), Duration.ofHours(1), usual.purposes(), null));
        var tls = new ClusterTls(authority.file(), valid.certificate(), valid.key());
        var member = evidence.closing(Cluster.encrypted(tls, evidence.directory(), 1, FAST_START))
                .member(0);
        member.start(
                Program.etcd("3.6"), "--peer-cert-file=" + expired.certificate(), "--peer-key-file=" + expired.key());

        var report = Ceteractl.at(member)
                .with("--cacert=" + authority.file(), "--cert=" + valid.certificate(), "--key=" + valid.key())
                .doctor("");

        assertThat(report.faults()).containsOnly("UNSAFE certificate-expiry m1");
        assertThat(report.messages("certificate-expiry"))
                .singleElement()
                .asString()
                .contains("\"CN=peer\" of " + member.peerUrl() + " expired");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cetera", "3.6"})
    void tlsAndAuthentication(String release) throws Exception {
        var authority = new TestAuthority(evidence.directory(), "authority");
        var usual = Wish.of("member", "IP:127.0.0.1");
        // Valid from a day ago for 25 hours.
        var signed = authority.sign(
                "member", new Wish("member", usual.names(), Duration.ofHours(25), usual.purposes(), null));
        var tls = new ClusterTls(authority.file(), signed.certificate(), signed.key());
        var cluster = evidence.closing(Cluster.encrypted(tls, evidence.directory(), 1, FAST_START));
        // Cetera presents 3.4, the release that shows its status only to root.
        var program = program(release).withFlags("--bcrypt-cost=4").with(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.4"));
        var member = cluster.start(List.of(program)).member(0);
        var client = authority.sign("client", Wish.of("client"));
        var ctl = Ceteractl.at(member)
                .with("--cacert=" + authority.file(), "--cert=" + client.certificate(), "--key=" + client.key());
        ctl.ok("user add root:secret");
        ctl.ok("user add reader:secret");
        ctl.ok("auth enable");

        var asRoot = ctl.with("--user=root:secret").doctor("");
        assertThat(asRoot.faults()).containsOnly("WARNING certificate-expiry m1");
        assertThat(asRoot.messages("certificate-expiry"))
                .anyMatch(message -> message.contains("\"CN=member\" of " + member.peerUrl() + " expires"))
                .anyMatch(message -> message.contains(member.endpoint()));
        assertThat(asRoot.of("not-checked")).isEmpty();

        var asReader = ctl.with("--user=reader:secret").doctor("");
        assertThat(asReader.faults())
                .containsAll(asRoot.faults())
                .anyMatch(fault -> fault.startsWith("WARNING not-checked"))
                .allMatch(fault -> asRoot.faults().contains(fault) || fault.startsWith("WARNING not-checked"));
        assertThat(asReader.messages("not-checked")).contains("hashes: only root may request them");

        var rejected = ctl.with("--user=root:wrong").run("cluster doctor");
        assertThat(rejected.code()).isEqualTo(2);
        assertThat(rejected.err()).contains("authentication failed");

        if (release.equals("cetera")) {
            assertThat(asReader.messages("not-checked")).anyMatch(each -> each.contains("may not read its status"));
            return;
        }
        // A second voter that never starts costs the quorum, without which nobody can log in.
        try (var unused = Ports.hold()) {
            ctl.with("--user=root:secret")
                    .ok("member add absent --peer-urls https://127.0.0.1:" + unused.getLocalPort());
            cluster.eventually(
                    "the leader steps down", () -> member.get("/metrics").body().contains("etcd_server_has_leader 0"));
            assertThat(ctl.with("--user=root:secret", "--dial-timeout=200ms")
                            .doctor("")
                            .faults())
                    .contains("UNSAFE no-quorum");
        }
    }

    @Test
    void flagsThatTheTargetLacksAndADisabledV2Api() throws Exception {
        var program = Program.etcd("3.5").withFlags("--enable-v2=false", "-experimental-initial-corrupt-check");
        var ctl = Ceteractl.at(single(evidence, program).member(0));
        assertThat(ctl.doctor("--target 3.5").faults()).isEmpty();
        var report = ctl.doctor("--target 3.7");
        assertThat(report.faults()).containsExactly("WARNING target-flags m1");
        assertThat(report.messages("target-flags").getFirst())
                .endsWith(": --enable-v2, --experimental-initial-corrupt-check");
        assertThat(report.of("not-checked"))
                .anyMatch(each -> each.message().startsWith("v2 keys and users")
                        && each.remedy().contains("--data-dir"));

        // etcd 3.5 applies this request, but never responds to it.
        assertThat(ctl.with("--command-timeout=500ms")
                        .run("downgrade enable 3.4")
                        .code())
                .isOne();
        Await.await(
                "the downgrade is found",
                Cluster.PATIENCE,
                () -> ctl.doctor("").faults().equals(List.of("WARNING downgrade-enabled")));
    }

    @Test
    void aDowngradeLeftEnabled() throws Exception {
        var cluster = single(evidence, Program.etcd("3.6"));
        var ctl = Ceteractl.at(cluster.member(0));
        ctl.ok("downgrade enable 3.5");
        assertThat(ctl.doctor("--target 3.6").faults()).containsExactly("WARNING downgrade-enabled");

        var member = cluster.member(0);
        member.terminate();
        assertThat(Ceteractl.onDirectories("--target 3.6", member).problems())
                .containsExactly("WARNING downgrade-enabled");
        member.start(member.program());
        applyRemedy(ctl, ctl.doctor("").of("downgrade-enabled").getFirst());
        assertThat(ctl.doctor("").faults()).isEmpty();
    }
}
