package dev.cetera.lab.interop.packaging;

import static dev.cetera.lab.interop.packaging.EtcdUnit.CETERA;
import static dev.cetera.lab.interop.packaging.EtcdUnit.ETCD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.testkit.TestScope;
import dev.cetera.tls.TestCa;
import dev.cetera.tls.TestCa.CertificateSpec;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Moves the members of a cluster with `ceteractl service`. Member N is the unit `etcd@N` at 127.0.0.N.
@Tag("interop")
@Tag("release")
class ClusterMoveInteropTest {
    private static final String TLS_VARIABLES = """
            for side in '' PEER_; do
              printf "ETCD_$side%s\\n" CERT_FILE=/etc/tls/cert KEY_FILE=/etc/tls/key TRUSTED_CA_FILE=/etc/tls/ca CLIENT_CERT_AUTH=true
            done >/etc/etcd.env
            """;
    private static final String TLS_FLAGS = "--cacert /etc/tls/ca --cert /etc/tls/cert --key /etc/tls/key";
    private static final String LOGIN = " --user root:secret";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private Sandbox sandbox;
    private String scheme = "http";

    /// The flags of every client, except the endpoints.
    private String access = "";

    @BeforeEach
    void boot() throws Exception {
        sandbox = scope.closing(Sandbox.withSystemd(scope.directory()));
        DebianInteropTest.install(sandbox);
        sandbox.run("touch /etc/etcd.env");
    }

    private String endpoints(int... numbers) {
        return IntStream.of(numbers)
                .mapToObj(number -> scheme + "://127.0.0." + number + ":2379")
                .collect(Collectors.joining(",", " --endpoints ", ""));
    }

    private EtcdUnit member(int number, int... endpoints) {
        return new EtcdUnit(
                new Service(sandbox, "etcd@" + number),
                access + endpoints(endpoints.length == 0 ? new int[] {number} : endpoints));
    }

    private String initialCluster(int size) {
        return IntStream.rangeClosed(1, size)
                .mapToObj(number -> "s" + number + "=" + scheme + "://127.0.0." + number + ":2380")
                .collect(Collectors.joining(","));
    }

    private void startThreeVoters(String program, String advertisedHost) throws Exception {
        new EtcdUnit(new Service(sandbox, "etcd@"), "")
                .write("Type=notify", "User=etcd", "EnvironmentFile=/etc/etcd.env", "Restart=on-failure", """
                        ExecStart=PROGRAM --name s%i --data-dir /var/lib/etcd/s%i \
                        --listen-client-urls SCHEME://127.0.0.%i:2379 --advertise-client-urls SCHEME://HOST:2379 \
                        --listen-peer-urls SCHEME://127.0.0.%i:2380 --initial-advertise-peer-urls SCHEME://127.0.0.%i:2380
                        """.replace(
                                "PROGRAM", program)
                        .replace("SCHEME", scheme)
                        .replace("HOST", advertisedHost));
        sandbox.run("echo ETCD_INITIAL_CLUSTER=$1 >>/etc/etcd.env", initialCluster(3));
        sandbox.run("systemctl daemon-reload; systemctl start etcd@{1,2,3}");
        awaitCheck(1, 2, 3);
    }

    private void awaitCheck(int... numbers) throws Exception {
        member(1).service().await("the check", () -> check(numbers).endsWith("passed"));
    }

    private String check(int... numbers) throws Exception {
        return sandbox.run("ceteractl cluster check $1 || true", access + endpoints(numbers));
    }

    private String etcdctl(String arguments) throws Exception {
        return sandbox.run("etcdctl --dial-timeout 20s --command-timeout 20s $1 $2", access + endpoints(1), arguments);
    }

    private void enableAuthentication() throws Exception {
        for (var command : List.of("user add root:secret", "user grant-role root root", "auth enable")) {
            var _ = etcdctl(command);
        }
        access += LOGIN;
    }

    /// Prints the keys whose put was acknowledged.
    private Job startWriter() throws Exception {
        return sandbox.start("""
                for ((i = 0; ; i++)); do
                  [ ! -e /tmp/stop ] || exit 0
                  ! etcdctl $1 put key/$i v >&2 || echo key/$i
                  sleep 0.1
                done
                """, access + endpoints(1, 2, 3));
    }

    private void assertNothingLost(Job writer) throws Exception {
        sandbox.run("touch /tmp/stop");
        var acknowledged = writer.result().lines().toList();
        assertThat(acknowledged).hasSizeGreaterThan(10);
        for (int number = 1; number <= 3; number++) {
            assertThat(sandbox.run("etcdctl $1 get --prefix key/ --keys-only", access + endpoints(number))
                            .lines())
                    .containsAll(acknowledged);
        }
    }

    @Test
    void threeMembersWithMutualTlsAndPasswordsMoveAndGoBackWithoutLosingAWrite() throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var certificate =
                ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1", "IP:127.0.0.2", "IP:127.0.0.3"));
        sandbox.run(
                "mkdir /etc/tls; echo \"$1\" >/etc/tls/ca; echo \"$2\" >/etc/tls/cert; echo \"$3\" >/etc/tls/key",
                Files.readString(ca.file()),
                Files.readString(certificate.certificate()),
                Files.readString(certificate.key()));
        sandbox.run(TLS_VARIABLES);
        scheme = "https";
        access = TLS_FLAGS;
        startThreeVoters("/usr/bin/etcd", "127.0.0.%i");
        enableAuthentication();
        var writer = startWriter();

        assertThat(member(1).takeOver()).doesNotContain("interrupts");
        assertThat(sandbox.run("ceteractl $1 cluster status --wide", access + endpoints(2)))
                .containsPattern("s1 .* cetera \\| [0-9a-f]{8}")
                .containsPattern("s2 .* etcd \\| +\\|");
        var service = member(1).service();
        new EtcdUnit(service, "--endpoints 127.0.0.1:2379")
                .assertRefuses("hand-back --yes", "cannot examine the cluster");
        new EtcdUnit(service, "--cacert /etc/tls/ca" + LOGIN + endpoints(1))
                .assertRefuses("hand-back --yes", "cannot examine the cluster");
        new EtcdUnit(service, TLS_FLAGS + endpoints(1)).assertRefuses("hand-back --yes", "root role");
        member(2).takeOver();
        assertNoSecondVoterStops();
        member(3).takeOver();
        for (int number = 1; number <= 3; number++) {
            assertThat(member(number).handBack())
                    .contains("all voters are healthy")
                    .doesNotContain("Not verified");
        }

        assertNothingLost(writer);
    }

    /// Kills the leader, which runs Cetera, and tries to move the others, during the election and after it.
    private void assertNoSecondVoterStops() throws Exception {
        sandbox.run("""
                id=$(etcdctl $1 endpoint status | cut -d , -f 2)
                etcdctl $2 move-leader $id
                """, access + endpoints(2), access + endpoints(1, 2, 3));
        var before = List.of(member(1).fingerprint(), member(3).fingerprint());
        // While the third is paused, the election cannot end.
        sandbox.run("systemctl kill --signal STOP etcd@3; systemctl kill --signal KILL etcd@2; systemctl stop etcd@2");
        var duringTheElection = member(1).start("hand-back --yes");
        member(1).service().await("the wait", () -> duringTheElection.log().contains("no voter serves"));
        sandbox.run("systemctl kill --signal CONT etcd@3");
        assertThat(EtcdUnit.await(duringTheElection).failed()).containsAnyOf("quorum needs this member", "no voter");

        member(1).endLease();
        member(1).assertRefuses("hand-back --yes", "the quorum needs this member: voter s2");
        member(1).endLease();
        member(3).assertRefuses("take-over --yes", "the cluster is not healthy: voter s2");
        member(1).endLease();
        assertThat(List.of(member(1).fingerprint(), member(3).fingerprint())).isEqualTo(before);
        member(2).service().restart();
        awaitCheck(1, 2, 3);
    }

    @Test
    void aMemberAtTheSecondAddressOfANameIsNotStoppedWithoutItsCertificate() throws Exception {
        var ca = new TestCa(scope.directory(), "ca");
        var files = ca.sign("member", CertificateSpec.of("member", "IP:127.0.0.1", "DNS:twice"));
        var tls = List.of(ca.file(), files.certificate(), files.key()).stream()
                .map(file -> "/shared/" + scope.directory().relativize(file))
                .toArray();
        sandbox.run("printf '%s twice\\n' 127.0.0.9 127.0.0.1 >>/etc/hosts");
        var service = new Service(sandbox, "etcd");
        var unit = new EtcdUnit(service, "--cacert %s --cert %s --key %s".formatted(tls));
        unit.write("Type=notify", """
                ExecStart=/usr/bin/etcd --data-dir /srv/data --client-cert-auth \
                --listen-client-urls https://127.0.0.1:2379 --advertise-client-urls https://127.0.0.1:2379 \
                --trusted-ca-file %s --cert-file %s --key-file %s""".formatted(tls));
        service.restart();
        unit.takeOver();

        new EtcdUnit(service, "--endpoints https://twice:2379")
                .assertRefuses(
                        "hand-back --yes", "cannot examine the cluster", "unknown authority", "--cert and --key");
    }

    @Test
    void theLeaseIsRequestedFromAnotherVoterIfTheFirstOneStops() throws Exception {
        startThreeVoters("/usr/bin/etcd", "127.0.0.%i");
        member(1).takeOver();
        sandbox.run("curl -fsS 127.0.0.3:2379/v3/lease/grant -d '{\"ID\":\"7162258761462148470\",\"TTL\":300}'");
        var before = member(1).fingerprint();
        var command = member(1, 3, 1, 2).start("hand-back --yes");
        member(1).service().await("the wait", () -> command.log().contains("lease of an earlier move"));

        member(3).service().stop();
        member(1)
                .service()
                .await("a leader", () -> check(1).contains("problem: voter s3") && !check(1).contains("voter s1"));
        member(1).endLease();

        assertThat(EtcdUnit.await(command).failed()).contains("the quorum needs this member: voter s3");
        assertThat(member(1).fingerprint()).isEqualTo(before);
    }

    @Test
    void aClusterOf32Becomes33WithItsLastMember() throws Exception {
        Files.copy(ReferencePrograms.path("etcd-3.2", "etcd"), scope.directory().resolve("etcd"));
        sandbox.run("install /shared/etcd /usr/local/bin");
        startThreeVoters("/usr/local/bin/etcd", "127.0.0.%i");
        var version = "curl -s 127.0.0.1:2379/version";
        member(1).service().await("the version", () -> sandbox.run(version).contains("\"etcdcluster\":\"3.2.0\""));
        var _ = etcdctl("put key/first v");
        enableAuthentication();
        // Applied twice, these would leave the first member with another auth revision.
        var _ = etcdctl("role add temporary");
        var _ = etcdctl("role delete temporary");

        assertThat(member(1).takeOver()).contains("put and deleted").doesNotContain("no way back");
        var writer = startWriter();
        member(2).takeOver();
        member(2).handBack();
        member(2).takeOver();
        assertThat(sandbox.run(version)).contains("\"etcdcluster\":\"3.2.0\"");
        assertThat(member(3).takeOver()).contains("There is no way back");

        member(1).service().await("the version", () -> sandbox.run(version).contains("\"etcdcluster\":\"3.3.0\""));
        member(3).assertRefuses("hand-back --yes", "cluster version 3.3 is above");
        assertNothingLost(writer);
        assertThat(etcdctl("get --prefix cetera")).isEmpty();
        assertThat(sandbox.run("curl -s 127.0.0.{1,2,3}:2379/metrics | grep ^etcd_debugging_auth_revision")
                        .lines()
                        .distinct())
                .hasSize(1);
    }

    @Test
    void runsAtOnceStopOneMemberAtATime() throws Exception {
        startThreeVoters("/usr/bin/etcd", "127.0.0.%i");
        var writer = startWriter();

        var commands = new ArrayList<Job>();
        for (int number : new int[] {1, 2, 2}) {
            commands.add(member(number).start("take-over --yes"));
        }
        var outputs = new ArrayList<String>();
        for (var command : commands) {
            outputs.add(EtcdUnit.await(command).succeeded());
        }

        assertThat(outputs)
                .filteredOn(output -> output.contains("lease of an earlier move"))
                .hasSize(1);
        assertThat(outputs)
                .filteredOn(output -> output.contains("already runs Cetera"))
                .hasSize(1);
        var first = downtime(1);
        var second = downtime(2);
        assertThat(first.getLast().compareTo(second.getFirst()) < 0
                        || second.getLast().compareTo(first.getFirst()) < 0)
                .as("%s and %s do not overlap", first, second)
                .isTrue();
        assertThat(List.of(member(1).program(), member(2).program(), member(3).program()))
                .containsExactly(CETERA, CETERA, ETCD);
        assertNothingLost(writer);
    }

    /// Returns when a unit last stopped, and when it was ready again.
    private List<Duration> downtime(int number) throws Exception {
        var times = new ArrayList<Duration>();
        for (var property : List.of("ActiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic")) {
            times.add(Duration.ofNanos(
                    1000 * Long.parseLong(member(number).service().property(property))));
        }
        return times;
    }

    @Test
    void aDeadVoterIsNoticedAlthoughAllAdvertiseTheDefaultUrl() throws Exception {
        startThreeVoters("/usr/bin/etcd", "localhost");
        var _ = etcdctl("put key etcd");
        member(1).assertRefuses("take-over", "another member responds", "add its address to --endpoints");
        var first = member(1, 1, 2, 3);
        first.takeOver();

        member(3).service().stop();
        assertThat(check(1)).contains("problem: voter s3").doesNotContain("passed");
        member(2, 1, 2, 3).assertRefuses("take-over --yes", "the cluster is not healthy: voter s3");
        first.endLease();
        first.assertRefuses("hand-back --yes", "the quorum needs this member: voter s3");

        member(2).service().stop();
        first.service().await("the loss of the quorum", () -> check(1).contains("no leader"));
        first.assertRefuses("hand-back --yes", "no voter has granted the lease", "no leader", "--without-check");
        assertThat(first.handBack("--without-check"))
                .contains("may cost the quorum", "Not verified: that the member serves");
        sandbox.run("systemctl start etcd@{2,3}");
        awaitCheck(1, 2, 3);
        assertThat(first.values()).isEqualTo("etcd");
    }

    @Test
    void aLeftoverForceNewClusterRemovesNoMemberUnnoticed() throws Exception {
        startThreeVoters("/usr/bin/etcd", "127.0.0.%i");
        var first = member(1);
        sandbox.run("echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/etcd.env");
        assertThat(first.run("take-over --yes").failed())
                .as("a setting that the process does not have yet")
                .contains("has lost the members", "--force-new-cluster");
        first.endLease();
        first.handBack();

        var _ = etcdctl("member add s4 --learner --peer-urls http://127.0.0.4:2380");
        first.assertRefuses("take-over --yes", "etcd runs with --force-new-cluster");

        first.service().restart();
        first.takeOver();
        var _ = etcdctl("member add s4 --learner --peer-urls http://127.0.0.4:2380");
        first.assertRefuses("hand-back --yes", "last started with --force-new-cluster");
    }

    @Test
    void aLearnerMovesAndGoesBack() throws Exception {
        startThreeVoters("/usr/bin/etcd", "127.0.0.%i");
        var addLearner = "etcdctl member add s4 --learner --peer-urls http://127.0.0.4:2380";
        member(1).service().await("a learner", () -> sandbox.start(addLearner).exitCode() == 0);
        sandbox.run("printf 'ETCD_INITIAL_CLUSTER%s\\n' =$1 _STATE=existing >>/etc/etcd.env", initialCluster(4));
        member(4).service().restart();
        enableAuthentication();
        awaitCheck(4, 1);

        member(4).assertRefuses("take-over --yes", "learner");
        assertThat(member(4, 4, 1).takeOver()).doesNotContain("interrupts");
        member(4, 4, 1).handBack();
    }
}
