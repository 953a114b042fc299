package dev.cetera.lab.interop.doctor;

import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static dev.cetera.rpc.GrpcRequests.putRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.ctl.doctor.Finding;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.LoopbackPorts;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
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
    final TestScope scope = new TestScope();

    /// Starts a cluster of one member, and waits until its cluster version is decided.
    static Cluster startSingleMember(TestScope scope, Program program) throws IOException {
        var cluster =
                scope.closing(Cluster.of(scope.directory(), 1, FAST_START)).start(List.of(program));
        cluster.eventually(
                "the cluster has a version",
                () -> cluster.member(0).get("/version").body().contains("\"etcdcluster\":\"3."));
        return cluster;
    }

    @Test
    void doctorReportsADurationInRevisionMode() throws Exception {
        var program =
                Program.underTest().withFlags("--auto-compaction-mode=revision", "--auto-compaction-retention=1h");
        var ctl = Ceteractl.forMember(startSingleMember(scope, program).member(0));

        assertThat(ctl.doctor("").messages("no-compaction"))
                .singleElement()
                .asString()
                .contains("never compacts", "1h");
    }

    private static Program program(String name) {
        return name.equals("cetera") ? Program.underTest() : Program.etcd(name);
    }

    @ParameterizedTest
    @Variants(
            eachChange = {"3.7", "cetera"},
            daily = {"3.2", "3.3", "3.4", "3.5", "3.6"})
    void doctorReportsNoSpaceAlarmAndItsRemedyClearsIt(String release) throws Exception {
        var cluster = startSingleMember(scope, program(release).withFlags("--quota-backend-bytes=1000000"));
        var member = cluster.member(0);
        var ctl = Ceteractl.forMember(member);
        ctl.runOk("put key value");
        ctl.runOk("compaction 2");
        long index = cluster.status(member).getRaftIndex();

        assertThat(ctl.doctor("--target 3.7").faults()).isEmpty();

        // Before 3.4, alarms can be listed only through the log.
        assertThat(cluster.status(member).getRaftIndex() - index)
                .as("entries added by the doctor")
                .isEqualTo(List.of("3.2", "3.3", "cetera").contains(release) ? 1 : 0);

        var put = "put big " + "x".repeat(100_000);
        cluster.eventually("the quota is exceeded", () -> ctl.run(put).err().contains("space exceeded"));
        cluster.eventually("the alarm is raised", () -> ctl.runOk("alarm list").contains("NOSPACE"));
        cluster.eventually(
                "the writes are committed", () -> cluster.status(member).getDbSize() >= 800_000);
        var noSpaceReport = ctl.doctor("");
        assertThat(noSpaceReport.faults()).contains("UNSAFE alarm-nospace m1");
        assertThat(noSpaceReport.messages("alarm-nospace").getFirst())
                .endsWith("of live keys: \"big\" 100 kB, \"key\" 8 B");
        assertThat(noSpaceReport.findingsOf("alarm-nospace").getFirst().remedy())
                .containsSubsequence("ceteractl space --from", "ceteractl compaction");
        if (!release.equals("3.2")) {
            assertThat(noSpaceReport.messages("alarm-nospace").getFirst()).contains("history probably dominates");
        }
        // Cetera's default rejects foreign origins.
        assertThat(noSpaceReport.findingsOf("open-to-web-pages")).hasSize(release.equals("cetera") ? 0 : 1);
        assertThat(ctl.doctor("--target 3.7").faults())
                .contains("WARNING alarm-nospace m1")
                .noneMatch(fault -> fault.startsWith("UNSAFE"));
        if (!release.equals("3.2")) {
            assertThat(noSpaceReport.messages("quota"))
                    .singleElement()
                    .asString()
                    .contains("% of the quota of 1.0 MB");
        }

        applyRemedy(ctl, noSpaceReport.findingsOf("alarm-nospace").getFirst());
        assertThat(ctl.doctor("").faults()).isEmpty();
        ctl.runOk("put key again");

        var inUse = Ceteractl.OFFLINE.run("cluster doctor --data-dir " + member.dataDir());
        assertThat(inUse.code()).isOne();
        assertThat(inUse.err()).contains(member.dataDir() + " is in use");
        member.kill();
        assertThat(Ceteractl.doctorOnDataDirs("", member).problems()).isEmpty();
    }

    /// The member of the README has no flags, and this one only those for its directory and its ports.
    @Test
    void doctorFindsNothingAtTheDefaultsAndReportsEachWildcard() throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "default"));
        var program = Program.underTest().withDefaultRelease();
        var ctl = Ceteractl.forMember(member.start(program));

        // Other tests may be slowing the disk.
        assertThat(ctl.doctor("").findings())
                .allMatch(finding -> finding.check().equals("slow-disk"));

        for (var flag : List.of("--cors=*", "--host-whitelist=*")) {
            member.terminate();
            member.start(program, flag);
            assertThat(ctl.doctor("").findingsOf("open-to-web-pages")).as(flag).hasSize(1);
        }
    }

    private static void applyRemedy(Ceteractl ctl, Finding finding) {
        finding.remedy()
                .lines()
                .filter(line -> line.startsWith("ceteractl "))
                .forEach(line -> ctl.runOk(line.substring("ceteractl ".length()).replaceFirst("#.*", "")));
    }

    @Test
    @Tag("release")
    void doctorReportsUnreachableMembersAlarmsAndQuorumLoss() throws Exception {
        var cluster =
                scope.closing(Cluster.of(scope.directory(), 3)).start(Collections.nCopies(3, Program.etcd("3.6")));
        var first = cluster.member(0);
        var ctl = Ceteractl.forMember(first);
        cluster.moveLeader(first);
        cluster.connection(first).putAll(50, LiveDoctorInteropTest::put);
        assertThat(ctl.doctor("").findings())
                .allMatch(finding -> finding.check().matches("slow-disk|open-to-web-pages"));
        String closedEndpointFlag;
        try (var reserved = LoopbackPorts.reserve()) {
            closedEndpointFlag = "--endpoints=127.0.0.1:" + reserved.getLocalPort();
        }
        assertThat(ctl.withFlags(closedEndpointFlag).doctor("").faults())
                .containsExactly("WARNING endpoint-unreachable");

        raiseCorruptAlarm(cluster, cluster.member(1));
        cluster.member(2).kill();
        assertThat(ctl.doctor("").faults()).containsExactly("UNSAFE alarm-corrupt m2", "WARNING member-unreachable m3");
        assertThat(ctl.doctor("").findingsOf("alarm-corrupt").getFirst().remedy())
                .contains("ceteractl member add m2 --peer-urls "
                        + cluster.member(1).peerUrl() + " --endpoints=" + first.endpoint());
        ctl.runOk("alarm disarm");
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE member-unreachable m3");

        cluster.member(1).kill();
        cluster.eventually("the leader steps down", () -> cluster.status(first).getLeader() == 0);
        var noQuorumResult = ctl.run("cluster doctor");
        assertThat(noQuorumResult.code()).isEqualTo(11);
        assertThat(noQuorumResult.out())
                .startsWith("UNSAFE   no-quorum: no member has a leader; 1 of 3 respond\n")
                .contains(
                        "WARNING  member-unreachable (m2): " + cluster.member(1).endpoint() + ": connection refused")
                .doesNotContain("member remove")
                .endsWith("\nResult: unsafe.\n");

        first.kill();
        var noEndpointResult = ctl.run("cluster doctor");
        assertThat(noEndpointResult.code()).isEqualTo(2);
        assertThat(noEndpointResult.err()).contains("no endpoint responds", "--data-dir");
    }

    static void raiseCorruptAlarm(Cluster cluster, Member member) {
        var request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID(cluster.idOf(member, member));
        var _ = cluster.connection(cluster.member(0)).maintenance(WAIT_TIMEOUT).alarm(request.build());
    }

    static PutRequest put(long number) {
        return putRequest(ByteString.copyFromUtf8("key/" + number), ByteString.copyFromUtf8("value"));
    }

    @Test
    void doctorReportsLearnersAndUnstartedMembers() throws Exception {
        var cluster = startSingleMember(
                scope,
                Program.etcd("3.6")
                        .withFlags("--strict-reconfig-check=false")
                        .withEnvironment(Map.of("ETCD_MAX_LEARNERS", "2")));
        var first = cluster.member(0);
        var ctl = Ceteractl.forMember(first);
        cluster.addLearner("learner", first).start(first.program());
        ctl.runOk("put key value");
        assertThat(ctl.doctor("--target 3.4").faults()).isEmpty();
        assertThat(ctl.doctor("--target 3.3").faults()).containsExactly("UNSAFE learners");

        var unstartedId = Long.toHexString(cluster.idOf(cluster.addLearner("absent", first), first));
        assertThat(ctl.doctor("").faults())
                .containsExactly("WARNING member-not-started " + unstartedId, "WARNING learner-not-promoted learner");
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE member-not-started " + unstartedId);
        var report = ctl.doctor("--target 3.5");
        assertThat(report.faults()).containsExactly("UNSAFE member-not-started " + unstartedId, "UNSAFE learners");

        applyRemedy(ctl, report.findingsOf("member-not-started").getFirst());
        assertThat(ctl.doctor("--target 3.5").faults()).isEmpty();

        assertThat(ctl.run("member list --output-release=3.3").err())
                .matches("Learners, which do not vote: \\p{XDigit}+ \\(\"learner\"\\)\n");
        assertThat(ctl.run("member promote other").err())
                .contains("no member has the name or ID \"other\"", "(\"m1\")");
        ctl.runOk("member promote learner");
        assertThat(ctl.doctor("").faults()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.3", "cetera"})
    @Tag("release")
    void v2ContentPreventsAReleaseAbove35(String release) throws Exception {
        var member = startSingleMember(scope, program(release)).member(0);
        var ctl = Ceteractl.forMember(member);
        ctl.runOk("user add root:secret");
        ctl.runOk("auth enable");
        assertThat(ctl.withFlags("--user=root:secret").doctor("").findingsOf("open-to-web-pages"))
                .isEmpty();
        assertThat(ctl.withFlags("--user=root:secret").doctor("--target 3.6").faults())
                .as("with v3 users only")
                .isEmpty();
        ctl.withFlags("--user=root:secret").runOk("auth disable");

        Ceteractl.runV2(member, "mkdir /empty");
        assertThat(ctl.doctor("--target 3.5").faults()).isEmpty();
        assertThat(ctl.doctor("--target 3.6").faults()).containsExactly("UNSAFE v2-content");

        Ceteractl.runV2(member, "rm --recursive /empty");
        Ceteractl.runV2(member, "user add root:secret");
        assertThat(ctl.doctor("--target 3.7").messages("v2-content"))
                .singleElement()
                .asString()
                .contains("has users or roles");
        Ceteractl.runV2(member, "auth enable");
        assertThat(ctl.doctor("--target 3.7").faults()).containsExactly("UNSAFE v2-content");

        member.kill();
        assertThat(Ceteractl.doctorOnDataDirs("--target 3.6", member).messages("v2-content"))
                .singleElement()
                .asString()
                .contains("has users or roles");
    }

    @Test
    void anExpiredPeerCertificateIsUnsafe() throws Exception {
        var ca = new TestCa(scope.directory(), "authority");
        var template = CertificateSpec.of("member", "IP:127.0.0.1");
        var valid = ca.sign("member", template);
        // Valid from a day ago for an hour.
        var expired = ca.sign(
                "peer", new CertificateSpec("peer", template.names(), Duration.ofHours(1), template.purposes(), null));
        var tls = new ClusterTls(ca.file(), valid.certificate(), valid.key());
        var member = scope.closing(Cluster.withTls(tls, scope.directory(), 1, FAST_START))
                .member(0);
        member.start(
                Program.etcd("3.6"), "--peer-cert-file=" + expired.certificate(), "--peer-key-file=" + expired.key());

        var report = Ceteractl.forMember(member)
                .withFlags("--cacert=" + ca.file(), "--cert=" + valid.certificate(), "--key=" + valid.key())
                .doctor("");

        assertThat(report.faults()).containsOnly("UNSAFE certificate-expiry m1");
        assertThat(report.messages("certificate-expiry"))
                .singleElement()
                .asString()
                .contains("\"CN=peer\" of " + member.peerUrl() + " expired");
    }

    @ParameterizedTest
    @Variants(eachChange = "cetera", daily = "3.6")
    void doctorReportsCertificateExpiryAndChecksThatNeedRoot(String release) throws Exception {
        var ca = new TestCa(scope.directory(), "authority");
        var template = CertificateSpec.of("member", "IP:127.0.0.1");
        // Valid from a day ago for 25 hours.
        var memberCertificate = ca.sign(
                "member",
                new CertificateSpec("member", template.names(), Duration.ofHours(25), template.purposes(), null));
        var tls = new ClusterTls(ca.file(), memberCertificate.certificate(), memberCertificate.key());
        var cluster = scope.closing(Cluster.withTls(tls, scope.directory(), 1, FAST_START));
        // Cetera presents 3.4, the release that shows its status only to root.
        var program = program(release)
                .withFlags("--bcrypt-cost=4")
                .withEnvironment(Map.of("ETCD_INITIAL_CLUSTER_RELEASE", "3.4"));
        var member = cluster.start(List.of(program)).member(0);
        var client = ca.sign("client", CertificateSpec.of("client"));
        var ctl = Ceteractl.forMember(member)
                .withFlags("--cacert=" + ca.file(), "--cert=" + client.certificate(), "--key=" + client.key());
        ctl.runOk("user add root:secret");
        ctl.runOk("user add reader:secret");
        ctl.runOk("auth enable");

        var asRoot = ctl.withFlags("--user=root:secret").doctor("");
        var memberFault = "WARNING certificate-expiry m1";
        if (release.equals("cetera")) {
            // The cluster's health checks have presented the member's certificate as a client.
            assertThat(asRoot.faults()).containsOnly(memberFault, "WARNING certificate-expiry");
            assertThat(asRoot.messages("certificate-expiry")).anyMatch(message -> message.contains("of client"));
        } else {
            assertThat(asRoot.faults()).containsOnly(memberFault);
        }
        assertThat(asRoot.messages("certificate-expiry"))
                .anyMatch(message -> message.contains("\"CN=member\" of " + member.peerUrl() + " expires"))
                .anyMatch(message -> message.contains(member.endpoint()));
        assertThat(asRoot.findingsOf("not-checked")).isEmpty();

        var asReader = ctl.withFlags("--user=reader:secret").doctor("");
        assertThat(asReader.faults())
                .contains(memberFault)
                .anyMatch(fault -> fault.startsWith("WARNING not-checked"))
                .allMatch(fault -> asRoot.faults().contains(fault) || fault.startsWith("WARNING not-checked"));
        assertThat(asReader.messages("not-checked")).contains("hashes: only root may request them");

        var rejected = ctl.withFlags("--user=root:wrong").run("cluster doctor");
        assertThat(rejected.code()).isEqualTo(2);
        assertThat(rejected.err()).contains("authentication failed");

        if (release.equals("cetera")) {
            assertThat(asReader.messages("not-checked"))
                    .anyMatch(message -> message.contains("may not read its status"));
            return;
        }
        // A second voter that never starts costs the quorum, without which nobody can log in.
        try (var unused = LoopbackPorts.reserve()) {
            ctl.withFlags("--user=root:secret")
                    .runOk("member add absent --peer-urls https://127.0.0.1:" + unused.getLocalPort());
            cluster.eventually(
                    "the leader steps down", () -> member.get("/metrics").body().contains("etcd_server_has_leader 0"));
            assertThat(ctl.withFlags("--user=root:secret", "--dial-timeout=200ms")
                            .doctor("")
                            .faults())
                    .contains("UNSAFE no-quorum");
        }
    }

    @Test
    void doctorReportsRemovedFlagsAndUncheckedV2Store() throws Exception {
        var program = Program.etcd("3.5").withFlags("--enable-v2=false", "-experimental-initial-corrupt-check");
        var ctl = Ceteractl.forMember(startSingleMember(scope, program).member(0));
        assertThat(ctl.doctor("--target 3.5").faults()).isEmpty();
        var report = ctl.doctor("--target 3.7");
        assertThat(report.faults()).containsExactly("WARNING target-flags m1");
        assertThat(report.messages("target-flags").getFirst())
                .endsWith(": --enable-v2, --experimental-initial-corrupt-check");
        assertThat(report.findingsOf("not-checked"))
                .anyMatch(finding -> finding.message().startsWith("v2 keys and users")
                        && finding.remedy().contains("--data-dir"));

        // etcd 3.5 applies this request, but never responds to it.
        assertThat(ctl.withFlags("--command-timeout=500ms")
                        .run("downgrade enable 3.4")
                        .code())
                .isOne();
        Await.await(
                "the downgrade is found",
                WAIT_TIMEOUT,
                () -> ctl.doctor("").faults().equals(List.of("WARNING downgrade-enabled")));
    }

    @Test
    void doctorWarnsOfAnEnabledDowngradeAndItsRemedyCancelsIt() throws Exception {
        var cluster = startSingleMember(scope, Program.etcd("3.6"));
        var ctl = Ceteractl.forMember(cluster.member(0));
        ctl.runOk("downgrade enable 3.5");
        assertThat(ctl.doctor("--target 3.6").faults()).containsExactly("WARNING downgrade-enabled");

        var member = cluster.member(0);
        member.terminate();
        assertThat(Ceteractl.doctorOnDataDirs("--target 3.6", member).problems())
                .containsExactly("WARNING downgrade-enabled");
        member.start(member.program());
        applyRemedy(ctl, ctl.doctor("").findingsOf("downgrade-enabled").getFirst());
        assertThat(ctl.doctor("").faults()).isEmpty();
    }
}
