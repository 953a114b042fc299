package dev.cetera.lab.interop.autopilot;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.Writers;
import dev.cetera.lab.cluster.Writers.Pace;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/// Each situation that `--autopilot` handles, with real processes under constant writes.
@Tag("interop")
@Isolated("beside two other clusters on two cores, a learner's TLS connections time out")
class AutopilotInteropTest {
    private static final Program CETERA = Program.underTest().withFlags("--autopilot");
    private static final String LATEST = "--initial-cluster-release=latest";
    private static final int WRITES_PER_STEP = 25;

    @RegisterExtension
    final TestScope scope = new TestScope();

    private List<String> ctlFlags = List.of();

    @Test
    void membersWipedOneByOneRejoinAndNeverFormASecondCluster() throws Exception {
        var tls = ClusterTls.generateEc(Files.createDirectory(scope.directory().resolve("tls")));
        ctlFlags = List.of("--cacert=" + tls.caFile(), "--cert=" + tls.certificate(), "--key=" + tls.key());
        var cluster = scope.closing(Cluster.withTls(tls, scope.directory(), 3, LATEST))
                .start(List.of(CETERA, CETERA, CETERA));
        try (var writers = Writers.start(cluster.members(), Pace.LIGHT, 1)) {
            long startNanos = System.nanoTime();
            for (var member : cluster.members()) {
                long formerId = cluster.status(member).getHeader().getMemberId();
                member.terminate();
                wipe(member);
                member.start(CETERA);
                awaitHealthyVoters(cluster, member, 3);
                assertThat(cluster.status(member).getHeader().getMemberId()).isNotEqualTo(formerId);
                writers.awaitMore(WRITES_PER_STEP);
            }
            System.out.println("longest pause between acknowledged writes: "
                    + Duration.ofNanos(writers.writeLog().longestGapNanos(startNanos)));
            writers.stop();
            cluster.awaitConvergence();
            cluster.members().forEach(writers::verify);
        }

        var survivor = cluster.member(2);
        for (var member : cluster.membersExcept(survivor)) {
            member.kill();
        }
        cluster.eventually("the status names the recovery command", () -> {
            var status = ctl(survivor).run("cluster status");
            return status.code() == 1 && status.out().contains("cluster recover");
        });
        // Without a quorum, several of the doctor's requests wait for the whole timeout.
        assertThat(ctl(survivor).doctor("--command-timeout=5s").messages("autopilot"))
                .anyMatch(message -> message.contains("cluster recover"));
        assertThat(ctl(survivor).run("cluster leave m1 --if-present").err()).contains("no quorum");
        survivor.kill();
        for (var member : cluster.membersExcept(survivor)) {
            wipe(member);
            launchUntilLogged(cluster, member, "waiting for a running member");
        }
        launchUntilLogged(cluster, survivor, "cluster recover");
        survivor.kill();
        survivor.start(CETERA, "--force-new-cluster");
        awaitHealthyVoters(cluster, survivor, 3);
        cluster.awaitConvergence();
    }

    @Test
    @Tag("release")
    void membersJoinConcurrentlyAndLeaveOnlyIfQuorumRemains() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(CETERA));
        var first = cluster.member(0);
        try (var writers = Writers.start(cluster.members(), Pace.LIGHT, 2)) {
            assertThat(ctl(first).run("cluster leave m1").err()).contains("it is the only voter");
            var second = join(first, "second");
            var third = join(first, "third");
            writers.include(second);
            writers.include(third);
            awaitHealthyVoters(cluster, first, 3);
            assertThat(ctl(third).runOk("cluster status")).contains("has a quorum, and tolerates 1 failure.");
            assertThat(first.get("/metrics").body()
                            + second.get("/metrics").body()
                            + third.get("/metrics").body())
                    .contains("cetera_autopilot_actions_total{action=\"join\"} 1");

            third.kill();
            cluster.eventually(
                    "the status shows the failure",
                    () -> ctl(first).run("cluster status").out().contains("unreachable"));
            assertThat(ctl(first).run("cluster leave second").err()).contains("only 1 of the 2 remaining voters");
            third.start(CETERA, "--join=" + first.peerUrl());
            awaitHealthyVoters(cluster, first, 3);

            cluster.moveLeader(first);
            assertThat(ctl(second).runOk("cluster leave m1"))
                    .contains("Leadership transferred", "has left the cluster");
            assertThat(first.awaitExit()).isZero();
            first.launch(CETERA);
            assertThat(first.awaitExit()).as(first.logTail()).isZero();
            awaitHealthyVoters(cluster, second, 2);
            assertThat(ctl(second).run("cluster leave m1").code()).isNotZero();
            assertThat(ctl(second).runOk("cluster leave m1 --if-present")).contains("No member");

            writers.awaitMore(WRITES_PER_STEP);
            writers.stop();
            writers.verify(second);
            writers.verify(third);
        }
    }

    @Test
    @Tag("release")
    void manualOperatorStepsDoNotSplitTheCluster() throws Exception {
        var latest = CETERA.withFlags(LATEST);
        var cluster = scope.closing(Cluster.of(scope.directory(), 1)).start(List.of(latest));
        var first = cluster.member(0);
        ctl(first).runOk("put key VALUE-A");
        var second = cluster.add("second", first).start(CETERA);
        var third = join(first, "third");
        awaitHealthyVoters(cluster, first, 3);

        // One start lacks the volume, and has a forgotten flag.
        var volume = scope.directory().resolve("volume");
        second.kill();
        Files.move(second.dataDir(), volume);
        second.start(CETERA, "--force-new-cluster");
        awaitHealthyVoters(cluster, second, 3);
        second.kill();
        wipe(second);
        Files.move(volume, second.dataDir());
        second.start(CETERA);
        awaitHealthyVoters(cluster, second, 3);

        // The only initial member leaves, and starts empty.
        ctl(third).runOk("cluster leave m1");
        assertThat(first.awaitExit()).isZero();
        wipe(first);
        first.start(latest);
        assertThat(ctl(first).runOk("get key")).contains("VALUE-A");
        awaitHealthyVoters(cluster, first, 3);

        // A new cluster gets its name and address.
        first.kill();
        wipe(first);
        first.start(latest, "--initial-cluster-token=another");
        assertThat(ctl(first).runOk("get key")).isEmpty();
        assertThat(ctl(third).runOk("get key")).contains("VALUE-A");
    }

    @Test
    @Tag("release")
    void memberWithCorruptValueOrMinorityHashIsReplaced() throws Exception {
        var latest = CETERA.withFlags(LATEST);
        var cluster = scope.closing(Cluster.of(scope.directory(), 3)).start(List.of(latest, latest, latest));
        var member = cluster.member(2);
        ctl(member).runOk("put key VALUE-A");
        member.terminate();
        changeStoredValue(member);
        member.launch(CETERA);
        var copy = member.dataDir().resolve("damaged/member/snap/db");
        cluster.eventually("the directory is set aside", () -> {
            assertThat(ctl(member)
                            .withFlags("--command-timeout=2s")
                            .run("get key")
                            .out())
                    .doesNotContain("VALUE-B");
            return Files.exists(copy);
        });
        awaitHealthyVoters(cluster, member, 3);
        assertThat(member.logFrom(0)).contains("checksum mismatch");
        assertThat(ctl(member).runOk("get key --consistency=s")).contains("VALUE-A");

        // What etcd has written has no checksums, so only the hash reveals the damage.
        member.terminate();
        member.start(Program.etcd("3.7"));
        member.terminate();
        changeStoredValue(member);
        long logOffset = member.logLength();
        member.start(CETERA);
        cluster.eventually("it rejoins", () -> member.logFrom(logOffset).contains("starting as member"));
        awaitHealthyVoters(cluster, member, 3);
        assertThat(member.logFrom(logOffset)).contains("differs from that of the majority");
        assertThat(ctl(member).runOk("get key --consistency=s")).contains("VALUE-A");
        assertThat(ctl(member).runOk("alarm list")).isEmpty();
    }

    @Test
    @Tag("release")
    void joiningUnderAnEtcdLeaderWithAuthNeedsRoot() throws Exception {
        var etcd = Program.etcd("3.7");
        var cluster = scope.closing(Cluster.of(scope.directory(), 2)).start(List.of(etcd, etcd));
        var leader = cluster.member(0);
        var cetera = cluster.add("ours", leader).start(CETERA);
        cluster.moveLeader(leader);
        ctl(leader).runOk("user add root:secret");
        ctl(leader).runOk("user grant-role root root");
        ctl(leader).runOk("auth enable");
        ctlFlags = List.of("--user=root:secret");

        var joiner = join(leader, "joiner");
        assertThat(joiner.awaitExit()).isEqualTo(1);
        assertThat(joiner.logTail()).contains("set --join-user");
        joiner.launch(
                CETERA.withEnvironment(Map.of("ETCD_JOIN_PASSWORD", "secret")),
                "--join=" + leader.peerUrl(),
                "--join-user=root");
        awaitHealthyVoters(cluster, leader, 4);

        assertThat(ctl(cetera).runOk("cluster leave m1")).contains("Leadership transferred");
        assertThat(leader.awaitExit()).isZero();
        awaitHealthyVoters(cluster, joiner, 3);
    }

    @Test
    @Tag("release")
    void autopilotKeepsTheBackendUnderQuotaDuringOverwrites() throws Exception {
        int quota = 64 << 20;
        var cluster = scope.closing(Cluster.of(scope.directory(), 1, LATEST, "--quota-backend-bytes=" + quota))
                .start(List.of(CETERA));
        var member = cluster.member(0);
        var value = ByteString.copyFrom(new byte[30_000]);
        for (int i = 0; i < 4 * quota / value.size(); i++) {
            var put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key" + i % 100))
                    .setValue(value);
            var _ = cluster.connection(member).kv(Cluster.WAIT_TIMEOUT).put(put.build());
        }

        assertThat(cluster.status(member).getDbSize()).isLessThan(quota);
        assertThat(ctl(member).runOk("get --prefix key --keys-only").lines().filter(line -> !line.isEmpty()))
                .hasSize(100);
    }

    private static void launchUntilLogged(Cluster cluster, Member member, String message) throws IOException {
        long logOffset = member.logLength();
        member.launch(CETERA);
        cluster.eventually("it logs " + message, () -> member.logFrom(logOffset).contains(message));
    }

    private Member join(Member contact, String name) throws IOException {
        var member = scope.closing(Member.create(scope.directory(), name));
        member.omitInitialCluster();
        member.launch(CETERA, "--join=" + contact.peerUrl());
        return member;
    }

    private Ceteractl ctl(Member member) {
        return Ceteractl.forMember(member).withFlags(ctlFlags.toArray(String[]::new));
    }

    private void awaitHealthyVoters(Cluster cluster, Member observer, int count) {
        cluster.eventually(count + " healthy voters", () -> {
            var status = ctl(observer).run("cluster status -w json");
            if (status.code() != 0) {
                return false;
            }
            var members = JsonParser.parseString(status.out()).getAsJsonObject().getAsJsonArray("members");
            return members.size() == count
                    && members.asList().stream().allMatch(member -> isHealthyVoter(member.getAsJsonObject()));
        });
    }

    private static boolean isHealthyVoter(JsonObject member) {
        return member.get("health").getAsString().equals("healthy")
                && !member.get("role").getAsString().equals("learner");
    }

    private static void changeStoredValue(Member member) throws IOException {
        var backend = member.dataDir().resolve("member/snap/db");
        var content = Files.readString(backend, ISO_8859_1);
        assertThat(content.contains("VALUE-A")).as("the value is stored").isTrue();
        Files.writeString(backend, content.replace("VALUE-A", "VALUE-B"), ISO_8859_1);
    }

    private static void wipe(Member member) throws IOException {
        Directories.delete(member.dataDir());
    }
}
