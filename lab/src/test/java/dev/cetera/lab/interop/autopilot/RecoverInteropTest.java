package dev.cetera.lab.interop.autopilot;

import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.awaitHealthyVoters;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.ctl;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.endpoints;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.eventually;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.httpsFlags;
import static dev.cetera.lab.interop.tls.ClusterCaInteropTest.toHttps;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.disk.Disk;
import dev.cetera.lab.cluster.ApiServer;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.recovery.RecoveryFiles;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// `cluster recover`, and the mistakes that cost a quorum, with real processes.
@Tag("interop")
class RecoverInteropTest {
    private static final Program AUTOPILOT = Program.underTest().withFlags("--autopilot", "--bcrypt-cost=4");
    private static final Ceteractl CTL = Ceteractl.OFFLINE.withFlags("--command-timeout=2m");
    private static final String BUMP = " --bump-revision=1000000000 --mark-compacted";

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    @Tag("release")
    void runningSurvivorWithTlsAndPasswordsRecoversAndKubernetesListsAgain() throws Exception {
        var caFlag = newCa();
        var members = List.of(member("a"), member("b"), member("c"));
        var survivor = members.getFirst();
        var program = AUTOPILOT.withFlags(caFlag, "--initial-cluster-release=latest");
        var initialCluster = members.stream()
                .map(member -> member.name() + "=" + toHttps(member.peerUrl()))
                .collect(Collectors.joining(",", "--initial-cluster=", ""));
        for (var member : members) {
            member.launch(program, httpsFlags(member, initialCluster));
        }
        var ctl = ctl(survivor, new String[] {caFlag});
        awaitHealthyVoters(ctl, 3);
        ctl.runOk("user add root:secret");
        ctl.runOk("auth enable");
        var api = apiServer(survivor);
        var recover = "cluster recover --data-dir=" + survivor.dataDir() + BUMP;
        assertThat(CTL.run(recover + " --yes").err()).contains("which is a quorum");

        try (var watch = api.watch("/api/v1/namespaces?watch=1&timeoutSeconds=3600")) {
            for (var member : members.subList(1, 3)) {
                member.kill();
                Files.move(member.dataDir(), path(member.name() + ".lost"));
                member.launch(program, httpsFlags(member, initialCluster));
            }
            eventually(
                    "the status explains the failed login",
                    () -> ctl.run("cluster status --user=root:secret --dial-timeout=3s")
                            .err()
                            .contains("has no quorum"));
            eventually(
                    "a plan in which both empty members respond",
                    () -> CTL.run(recover)
                            .out()
                            .matches("(?s)(.*has no data){2}.*\\(\"b\"\\) is removed.*Nothing was changed.*"));
            CTL.runOk(recover + " --yes");
            awaitHealthyVoters(ctl.withFlags("--user=root:secret"), 3);
            assertThat(watch.toList()).as("the watch ends").isNotEmpty();
        }
        eventually(
                "a list at the new revision",
                () -> api.get("/api/v1/namespaces?resourceVersion=0").contains("\"resourceVersion\":\"10000"));
        assertThat(ctl.doctor("").problems()).noneMatch(problem -> problem.matches(".*(mismatch|peer-url).*"));

        var returning = members.getLast();
        returning.kill();
        Directories.delete(returning.dataDir());
        Files.move(path("c.lost"), returning.dataDir());
        assertThat(CTL.run("cluster recover --yes --data-dir=" + returning.dataDir())
                        .err())
                .contains("quorum");
        returning.launch(program, httpsFlags(returning, initialCluster));
        eventually("the former data is kept", () -> returning.logFrom(0).contains("former member's data is kept"));
        try (var kept = Files.newDirectoryStream(returning.dataDir(), "replaced-*")) {
            assertThat(kept.iterator().next().resolve("member/snap/db")).isNotEmptyFile();
        }
        awaitHealthyVoters(ctl, 3);
    }

    @Test
    void stoppedDirectoryOfEtcdRecoversOnceAndEtcdAgreesOnTheRevision() throws Exception {
        var etcd = Program.etcd("3.7");
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(etcd, etcd, etcd));
        var survivor = cluster.member(0);
        var ctl = Ceteractl.forMember(survivor);
        ctl.runOk("put key value");
        survivor.terminate();
        var recover = "cluster recover --yes --data-dir=" + survivor.dataDir();
        assertThat(CTL.run(recover).err()).contains("which is a quorum");
        for (var lost : cluster.membersExcept(survivor)) {
            lost.kill();
        }
        assertThat(CTL.runOk(recover)).contains("does not respond", "Start this member");
        assertThat(new ProcessBuilder(
                                "cp",
                                "-a",
                                survivor.dataDir().toString(),
                                path("copy").toString())
                        .start()
                        .waitFor())
                .isZero();

        survivor.start(Program.underTest());
        assertThat(ctl.run("get key --rev=2").err()).contains("compacted");
        var learner = cluster.addLearner("new", survivor);
        learner.launch(
                etcd, "--initial-cluster=" + survivor.name() + "=" + survivor.peerUrl() + ",new=" + learner.peerUrl());
        cluster.promote(learner, survivor);
        learner.awaitHealthy(Cluster.WAIT_TIMEOUT);
        for (var program : List.of(Program.underTest(), etcd)) {
            survivor.kill();
            survivor.start(program);
            assertThat(ctl.runOk("member list").lines()).hasSize(2);
            for (var member : List.of(survivor, learner)) {
                assertThat(Ceteractl.forMember(member).runOk("get key -w json"))
                        .contains("\"revision\":1000000002,", "\"count\":1");
            }
        }

        learner.kill(); // as the leader, it would end the copy with a commit index beyond its log
        survivor.kill();
        Directories.delete(survivor.dataDir());
        Files.move(path("copy"), survivor.dataDir());
        survivor.launch(Program.underTest());
        eventually(
                "the copy does not act",
                () -> survivor.logFrom(0).contains("discarding a request for a recovery: it was copied"));
    }

    /// The compaction at the raised revision may be unfinished when etcd gets the backend.
    @ParameterizedTest(name = "{0}")
    @Variants(
            eachChange = "3.4",
            daily = {"3.3", "3.5", "3.7"})
    void etcdTakesTheRaisedRevisionFromABackendThatIsNotCompactedYet(String release) throws Exception {
        var etcd = Program.etcd(release);
        var cluster = scope.closing(Cluster.of(scope.directory(), 2)).start(List.of(etcd, etcd));
        var survivor = cluster.member(0);
        var ctl = Ceteractl.forMember(survivor);
        ctl.runOk("put key value");
        survivor.kill();
        cluster.member(1).kill();
        survivor.start(Program.underTest(), "--force-new-cluster").terminate();
        try (var bolt = Bolt.open(Disk.real(), survivor.dataDir().resolve("member/snap/db"), BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            tx.createBucket(Bucket.META.bytes()).delete(MetaKey.FINISHED_COMPACTION.bytes());
            tx.commit();
        }

        survivor.start(etcd);
        assertThat(ctl.runOk("get --prefix k -w json")).contains("\"revision\":1000000002,", "\"count\":1");
    }

    @Test
    @Tag("release")
    void nobodyJoinsAMemberThatHasMovedUntilTheDoctorsRemedyIsApplied() throws Exception {
        var first = member("a").start(AUTOPILOT);
        first.terminate();
        var caFlag = newCa();
        first.launch(AUTOPILOT, httpsFlags(first, caFlag, "--force-new-cluster"));
        var ctl = ctl(first, new String[] {caFlag});
        awaitHealthyVoters(ctl, 1);
        var second = member("b");
        second.omitInitialCluster();
        second.launch(AUTOPILOT, httpsFlags(second, caFlag, "--join=" + toHttps(first.peerUrl())));
        eventually("the new member says why it waits", () -> second.logFrom(0).contains("member update"));
        ctl.runOk("put key value");

        var report = ctl.doctor("");
        assertThat(report.messages("force-new-cluster")).hasSize(1);
        ctl.runOk(report.findingsOf("peer-url").getFirst().remedy().substring("ceteractl ".length()));
        awaitHealthyVoters(ctl, 2);

        CTL.runOk("ca init " + path("other.pem"));
        CTL.runOk("ca issue " + path("other.pem") + " stranger --output-dir=" + scope.directory());
        var stranger = ctl(first, new String[] {
            "--insecure-skip-tls-verify", "--cert=" + path("stranger.crt"), "--key=" + path("stranger.key")
        });
        eventually(
                "the log names a rejected certificate",
                () -> stranger.run("get key --command-timeout=1s").code() != 0
                        && first.logFrom(0).contains("CN=stranger"));
    }

    @Test
    @Tag("release")
    void quorumThatRejectsTheCertificatePreventsARecoveryAndStopsAfterAForcedOne() throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var spec = TestCa.CertificateSpec.of("member", "IP:127.0.0.1");
        var valid = ca.sign("valid", spec);
        var expired = ca.sign("expired", spec.expired());
        var tls = new ClusterTls(ca.file(), valid.certificate(), valid.key());
        var program = Program.underTest().withFlags("--peer-client-cert-auth");
        var cluster = scope.closing(Cluster.withTls(tls, scope.directory(), 3)).start(Collections.nCopies(3, program));
        var outsider = cluster.membersExcept(cluster.leader()).getFirst();
        outsider.terminate();
        long logStart = outsider.logLength();
        outsider.launch(program, "--peer-cert-file=" + expired.certificate(), "--peer-key-file=" + expired.key());
        eventually("it has opened its files", () -> outsider.logFrom(logStart).contains("restarting member"));

        var recover = "cluster recover --yes --data-dir=" + outsider.dataDir();
        assertThat(CTL.run(recover).err()).contains("3 of 3 voters may be running");
        outsider.kill();
        new RecoveryFiles(outsider.dataDir().resolve("member"))
                .writeSettings(new RecoveryFiles.Settings(
                        "", "", expired.certificate().toString(), expired.key().toString()));
        assertThat(CTL.run(recover).err()).contains("3 of 3 voters may be running");

        var quorum = cluster.membersExcept(outsider);
        outsider.start(program, "--force-new-cluster");
        for (var member : quorum) {
            assertThat(member.awaitExit()).isZero();
            assertThat(member.logFrom(0).lines().toList().getLast()).contains("may hold writes", "snapshot save");
            assertThat(member.dataDir().resolve("member/removed")).exists();
        }
        eventually(
                "the calls are reported", () -> outsider.get("/metrics").body().contains("cetera_split_peers 2"));
        var ctl = Ceteractl.forMember(outsider)
                .withFlags("--cacert=" + ca.file(), "--cert=" + valid.certificate(), "--key=" + valid.key());
        assertThat(ctl.doctor("").messages("split-cluster")).hasSize(1);

        // The operator decides to keep the quorum instead.
        outsider.terminate();
        for (var member : quorum) {
            member.launch(program);
        }
        for (var member : quorum) {
            member.awaitHealthy(Cluster.WAIT_TIMEOUT);
            eventually(
                    "the marker is deleted",
                    () -> !Files.exists(member.dataDir().resolve("member/removed")));
        }
    }

    @Test
    void oneOfTwoSurvivorsRecoversAndTheOtherRejoinsAfterStartingTooEarly() throws Exception {
        var program = Program.underTest();
        var cluster = scope.closing(Cluster.of(scope.directory(), 4)).start(Collections.nCopies(4, program));
        var _ = cluster.awaitConvergence();
        cluster.member(2).kill();
        cluster.member(3).kill();
        var commands = cluster.running().stream()
                .map(member -> CompletableFuture.supplyAsync(
                        () -> CTL.run("cluster recover --yes --data-dir=" + member.dataDir() + BUMP),
                        Thread.ofVirtual()::start))
                .toList();
        var results = commands.stream().map(CompletableFuture::join).toList();
        assertThat(results)
                .as("%s", results)
                .filteredOn(result -> result.code() == 0)
                .hasSize(1);
        int chosen = results.getFirst().code() == 0 ? 0 : 1;
        var survivor = cluster.member(chosen);
        var other = cluster.member(1 - chosen);
        assertThat(other.awaitExit()).isZero();

        Directories.delete(other.dataDir());
        var both = "--initial-cluster=" + survivor.name() + "=" + survivor.peerUrl() + "," + other.name() + "="
                + other.peerUrl();
        other.launch(program);
        assertThat(other.awaitExit()).isZero();
        Ceteractl.forMember(survivor).runOk("member add " + other.name() + " --peer-urls=" + other.peerUrl());
        other.start(program, both, "--initial-cluster-state=existing");
        assertThat(Ceteractl.forMember(other).runOk("put key value -w json")).contains("\"revision\":1000000002,");
    }

    /// Creates a cluster CA file, and returns the flag that names it.
    private String newCa() {
        CTL.runOk("ca init " + path("cluster.pem"));
        return "--cluster-ca=" + path("cluster.pem");
    }

    private ApiServer apiServer(Member member) throws Exception {
        CTL.runOk("ca issue " + path("cluster.pem") + " root --output-dir=" + path("root"));
        var directory = Files.createDirectory(path("kubernetes"));
        var api = scope.closing(new ApiServer(
                directory,
                ClusterTls.generateRsa(directory),
                endpoints(member),
                new ClusterTls(path("root/ca.crt"), path("root/root.crt"), path("root/root.key"))));
        api.awaitReady();
        return api;
    }

    private Member member(String name) throws Exception {
        return scope.closing(Member.create(scope.directory(), name));
    }

    private Path path(String name) {
        return scope.directory().resolve(name);
    }
}
