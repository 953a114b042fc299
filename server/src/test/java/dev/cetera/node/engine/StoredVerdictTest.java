package dev.cetera.node.engine;

import static dev.cetera.node.engine.Divergences.RIGHT;
import static dev.cetera.node.engine.Divergences.commit;
import static dev.cetera.node.engine.Divergences.compact;
import static dev.cetera.node.engine.Divergences.deleteLocally;
import static dev.cetera.node.engine.Divergences.divergedNames;
import static dev.cetera.node.engine.Divergences.restartWithWrongValue;
import static dev.cetera.node.engine.Divergences.skipTime;
import static dev.cetera.node.engine.Divergences.startCluster;
import static dev.cetera.node.engine.Divergences.write;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.DefragmentResponse;
import dev.cetera.cluster.Members;
import dev.cetera.config.Clustering;
import dev.cetera.disk.FakeDisk;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.testkit.Seeds;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// What a member that has diverged remembers, and what makes it serve again.
class StoredVerdictTest {
    private InMemoryCluster cluster;
    private TestMember member;
    private List<TestMember> others;

    @BeforeEach
    void start() throws Exception {
        cluster = startCluster("3.7", 3);
        member = cluster.follower();
        others = cluster.members.values().stream()
                .filter(other -> other != member)
                .toList();
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
        assertThat(member.fatalErrors).isEmpty();
    }

    private Path file() {
        return member.config.memberDir().resolve("diverged");
    }

    private void divergeInAValue() throws Exception {
        restartWithWrongValue(cluster, member);
        skipTime(cluster, ofMinutes(10));
        assertThat(divergedNames(cluster)).containsExactly(member.name);
    }

    private void assertStaysSilent() throws Exception {
        assertThat(member.state().divergence()).isNotNull();
        cluster.advanceTime(20_000);
        skipTime(cluster, ofDays(1));
        assertThat(divergedNames(cluster)).containsExactly(member.name);
    }

    private void assertServesAlsoAfterAPowerLoss() throws Exception {
        assertThat(member.state().divergence()).isNull();
        member.kill();
        assertThat(member.disk.exists(file())).isFalse();
    }

    @Test
    void verdictHoldsFromTheFirstMomentOfARestartWhileAPeerIsDown() throws Exception {
        divergeInAValue();
        var difference = member.state().divergence();
        others.getFirst().kill();
        member.kill();
        member.start();

        assertThat(member.state().divergence()).isEqualTo(difference);
        assertStaysSilent();
        assertThat(others.getLast().isLeader()).isTrue();
    }

    @Test
    void verdictIsDurableBeforeAClientSeesIt() throws Exception {
        restartWithWrongValue(cluster, member);
        var diskAtVerdict = new AtomicReference<FakeDisk>(new FakeDisk(0));
        member.state().onDiverged(() -> diskAtVerdict.set(member.disk.copy()));
        skipTime(cluster, ofMinutes(10));

        Seeds.forEach(
                20, _ -> assertThat(diskAtVerdict.get().crash().exists(file())).isTrue());
    }

    @Test
    void fileWithoutTextIsAVerdict() throws Exception {
        divergeInAValue();
        member.stop();
        member.disk.put(file(), new byte[0]);
        member.start();

        assertStaysSilent();
    }

    @Test
    void verdictOnAFullDiskTakesEffectAndIsWrittenLater() throws Exception {
        restartWithWrongValue(cluster, member);
        member.disk.limitCapacity(member.disk.usedBytes());
        skipTime(cluster, ofMinutes(10));
        assertThat(divergedNames(cluster)).containsExactly(member.name);
        assertThat(member.disk.files().getOrDefault(file(), new byte[0])).isEmpty();

        member.disk.limitCapacity(Long.MAX_VALUE);
        cluster.advanceTime(1_000);

        assertThat(member.disk.bytes(file())).asString().contains("this member has hash");
    }

    @Test
    void defragmentationKeepsTheVerdict() throws Exception {
        divergeInAValue();
        var response = new RecordingCallback<DefragmentResponse>();
        member.node().defragment(response);
        cluster.runUntilIdle();
        assertThat(response.values).hasSize(1);
        member.stop();
        member.start();

        assertStaysSilent();
    }

    /// The peers have this member's hash at its revision.
    @ParameterizedTest
    @ValueSource(strings = {"revision", "auth revision"})
    void equalHashDoesNotEndAVerdictOnALower(String counter) throws Exception {
        for (var other : others) {
            if (counter.equals("revision")) {
                deleteLocally(other, "balance");
            } else {
                assertThat(other.engine().machine().authStore().addRole("role")).isNull();
            }
        }
        var _ = cluster.leader().propose(SteppedEngine.grant(1, 1_000_000));
        cluster.advanceTime(8_000);
        commit(cluster);
        member.kill();
        member.start();

        assertStaysSilent();
    }

    @Test
    void replacedBackendEndsTheVerdictAsSoonAsAQuorumConfirmsIt() throws Exception {
        divergeInAValue();
        var source = others.getFirst();
        member.stop();
        source.stop();
        member.disk.put(member.config.backendFile(), source.disk.bytes(source.config.backendFile()));
        member.start();
        cluster.awaitReady();
        cluster.advanceTime(2_000);

        assertThat(member.get("balance")).isEqualTo(RIGHT);
        assertServesAlsoAfterAPowerLoss();
    }

    @Test
    void backendThatIsRebuiltFromTheLogEndsTheVerdict() throws Exception {
        divergeInAValue();
        member.stop();
        member.disk.delete(member.config.backendFile());
        member.start();

        assertServesAlsoAfterAPowerLoss();
    }

    @Test
    void snapshotFromTheLeaderEndsTheVerdict() throws Exception {
        for (var other : others) {
            other.stop();
            other.config = SteppedEngine.Settings.DEFAULTS
                    .withSnapshotCount(20)
                    .withInitialCluster("a=http://a:2380,b=http://b:2380,c=http://c:2380")
                    .config(other.name, other.peerUrl);
            other.logLimits = LogLimits.DEFAULTS.withCatchUpEntries(10).withMemoryBytes(40_000);
            other.start();
            cluster.awaitReady();
        }
        divergeInAValue();
        cluster.partition(member);
        for (int i = 0; i < 60; i++) {
            write(cluster, "key", "value");
        }
        cluster.respondsToPeers = _ -> false;
        cluster.heal();
        cluster.advanceTime(3_000);

        assertThat(cluster.snapshotsDelivered).isOne();
        assertThat(member.get("balance")).isEqualTo(RIGHT);
        assertServesAlsoAfterAPowerLoss();
    }

    @Test
    void memberServesOnceItsDifferenceIsCompactedAndCanDivergeAgain() throws Exception {
        restartWithWrongValue(cluster, member);
        var verdicts = new AtomicInteger();
        member.state().onDiverged(verdicts::incrementAndGet);
        skipTime(cluster, ofMinutes(10));
        write(cluster, "balance", "0-euros");
        assertStaysSilent();

        compact(cluster, 0);
        skipTime(cluster, ofDays(1));
        assertThat(divergedNames(cluster)).isEmpty();
        assertThat(member.disk.exists(file())).isFalse();

        deleteLocally(member, "balance");
        write(cluster, "key", "value");
        cluster.advanceTime(8_000);
        assertThat(divergedNames(cluster)).containsExactly(member.name);
        assertThat(verdicts).hasValue(2);
    }

    @Test
    void recoveryEndsTheVerdict() throws Exception {
        divergeInAValue();
        cluster.close();
        member.config = member.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
        member.start();

        assertServesAlsoAfterAPowerLoss();
    }

    @Test
    void onlyVoterIsTheMajority() throws Exception {
        divergeInAValue();
        for (var other : others) {
            long id = other.id();
            member.engine().proposer().reconfigure(request -> Members.remove(request, id), new RecordingCallback<>());
            cluster.advanceTime(5_000);
            other.stop();
        }
        cluster.advanceTime(5_000);
        skipTime(cluster, ofMinutes(10));

        assertThat(member.state().membership().members()).hasSize(1);
        assertServesAlsoAfterAPowerLoss();
    }

    @Test
    void featureGateEndsTheVerdict() throws Exception {
        divergeInAValue();
        member.stop();
        member.configure("feature-gates", "DivergenceCheck=false");
        member.start();

        assertServesAlsoAfterAPowerLoss();
    }
}
