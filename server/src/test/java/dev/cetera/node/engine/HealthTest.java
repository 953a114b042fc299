package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveResponse;
import dev.cetera.node.Assessment;
import dev.cetera.node.Assessment.Verdict;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HealthTest {
    private InMemoryCluster cluster;
    private TestMember leader;
    private List<TestMember> followers;

    @BeforeEach
    void start() throws Exception {
        start(3, true);
    }

    private void start(int size, boolean hasFailover) throws Exception {
        cluster = InMemoryCluster.startedAt(
                "3.6",
                List.of("a", "b", "c", "d", "e").subList(0, size),
                "feature-gates",
                "FastFailover=" + hasFailover);
        cluster.announcesFailover = hasFailover;
        cluster.advanceTime(6000);
        leader = cluster.leader();
        followers = cluster.members.values().stream()
                .filter(member -> member != leader)
                .toList();
    }

    private static Assessment of(TestMember member) {
        return member.state().health().current();
    }

    private void hangWal(TestMember member, long millis) throws Exception {
        member.stalledStages.addAll(Set.of(Stage.WAL, Stage.BOLT));
        leader.put("key", "value");
        cluster.advanceTime(millis);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aVoterWithAHungWalIsAliveButNotReady(boolean hasFailover) throws Exception {
        start(3, hasFailover);
        var hung = followers.getFirst();
        var results = new ArrayList<Boolean>();
        hangWal(hung, 1500);
        hung.state().health().probe(Assessment.Probes::isReady, results::add);
        hung.state().health().awaitHealthy(results::add);
        assertThat(results).isEmpty();

        cluster.advanceTime(7100);
        assertThat(results).containsExactly(false, false);
        assertThat(of(hung).probes().liveness()).isEqualTo(Verdict.PASS);
        assertThat(hung.node().report().getStalled()).isTrue();
        assertThat(of(leader).stalledMembers()).containsExactly(hung.id());
        assertThat(of(leader).probes()).isEqualTo(Assessment.HEALTHY.probes());

        hung.stalledStages.clear();
        cluster.advanceTime(500);
        assertThat(of(hung).probes()).isEqualTo(Assessment.HEALTHY.probes());
        assertThat(cluster.members.values())
                .allMatch(member -> of(member).stalledMembers().isEmpty());
    }

    /// `etcdctl endpoint health` gives up after 5 s.
    @ParameterizedTest
    @CsvSource({"12, true", "20, false"})
    void aBackloggedFollowerDelaysTheReadOfEndpointHealth(int syncTicks, boolean isInTime) throws Exception {
        var slow = followers.getFirst();
        var reads = new ArrayList<Boolean>();
        slow.stalledStages.addAll(Set.of(Stage.WAL, Stage.BOLT));
        for (int tick = 1; tick <= 250; tick++) {
            leader.put("key", "value");
            cluster.advanceTime(100);
            if (tick % syncTicks == 0) {
                slow.engine().runBatch(Stage.WAL);
            }
            if (tick == 150) {
                slow.state().health().awaitHealthy(reads::add);
            } else if (tick == 200) {
                assertThat(reads).hasSize(isInTime ? 1 : 0);
            }
            assertThat(of(slow).probes().isHealthy()).isTrue();
        }
        assertThat(reads).containsExactly(true);
        assertThat(of(slow).probes().isReady()).isFalse();
    }

    @Test
    void slowDisksOnAllMembersKeepTheLeaderReady() throws Exception {
        long term = leader.state().status().term();
        var results = new ArrayList<Boolean>();
        var members = List.copyOf(cluster.members.values());
        members.forEach(member -> member.stalledStages.add(Stage.WAL));
        // Each sync takes 4.5 s, and they end at different times.
        for (int i = 0; i < 30; i++) {
            for (int tick = 0; tick < 15; tick++) {
                leader.put("key", "value");
                cluster.advanceTime(100);
            }
            leader.state().health().probe(Assessment.Probes::isReady, results::add);
            members.get(i % 3).engine().runBatch(Stage.WAL);
            assertThat(members).allMatch(member -> of(member).stalledMembers().isEmpty());
        }
        assertThat(results).hasSizeGreaterThan(26).containsOnly(true);
        assertThat(cluster.leader().state().status().term()).isEqualTo(term);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStalledMemberConfirmsReadsOnlyForALeaderWithFailover(boolean hasFailover) throws Exception {
        cluster.announcesFailover = hasFailover;
        followers.getLast().kill();
        hangWal(followers.getFirst(), 7500);
        var read = leader.linearize();
        cluster.advanceTime(500);
        assertThat(leader.isLeader()).isTrue();
        assertThat(read.values).hasSize(hasFailover ? 1 : 0);
    }

    @Test
    void noMemberIsReadyWhileTheQuorumDependsOnAHungDisk() throws Exception {
        start(5, true);
        hangWal(followers.get(0), 7500);
        followers.get(1).kill();
        followers.get(2).kill();
        cluster.advanceTime(1500);

        assertThat(leader.isLeader()).isTrue();
        assertThat(of(leader).probes().isHealthy()).isFalse();
        assertThat(of(followers.get(3)).probes().isHealthy()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0, true", "1, true", "0, false", "1, false"})
    void aVoterWithAHungDiskIsTheLastSuccessor(int index, boolean hasFailover) throws Exception {
        start(3, hasFailover);
        hangWal(followers.get(index), 500);
        assertThat(of(leader).successors())
                .containsExactly(
                        followers.get(1 - index).id(), followers.get(index).id());
    }

    @Test
    void aFollowerRefusesARemovalAndDelaysAnUpgradeBesideAHungDisk() throws Exception {
        cluster.reportsOwnVersions = true;
        hangWal(followers.getFirst(), 7500);
        var removal = new RecordingCallback<MemberRemoveResponse>();
        var upgrade = new RecordingCallback<ChangeReleaseResponse>();
        var node = followers.getLast().node();
        node.memberRemove(MemberRemoveRequest.newBuilder().setID(leader.id()).build(), removal);
        node.changeRelease(ChangeReleaseRequest.newBuilder().setTarget("3.7").build(), upgrade);
        cluster.runUntilIdle();

        assertThat(removal.refusals).containsExactly(Refusal.UNHEALTHY);
        assertThat(upgrade.values.getFirst().getStep()).isEmpty();
        assertThat(upgrade.values.getFirst().getMembersList())
                .anyMatch(member -> member.getPending().equals("does not make entries durable"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderWhoseBackendBlocksWritesHandsOverWithinTwoSeconds(boolean hasFailover) throws Exception {
        start(3, hasFailover);
        leader.stop();
        leader.logLimits = leader.logLimits.withPendingBytes(10_000);
        leader.start();
        cluster.awaitReady();
        cluster.leader().engine().consensus().transferLeader(leader.id(), new RecordingCallback<>());
        cluster.advanceTime(6000);
        leader.stalledStages.add(Stage.BOLT);
        leader.put("large", "x".repeat(11_000));
        cluster.runUntilIdle();
        var put = followers.getFirst().put("key", "value");
        cluster.advanceTime(500);
        assertThat(put.values).isEmpty();

        cluster.advanceTime(1400);
        assertThat(cluster.leader()).isNotSameAs(leader);
        assertThat(put.values).hasSize(1);
        assertThat(followers.getFirst().versionOf("key")).isEqualTo(1);
    }

    @Test
    void aLinkThatDeliversPartsOfAMessageIsNotCut() throws Exception {
        var slow = followers.getFirst();
        cluster.messageFilter = messages -> messages.stream()
                .filter(message -> message.from() != slow.id() || message.to() != leader.id())
                .toList();
        for (int i = 0; i < 100; i++) {
            leader.engine().receiver().receiving(slow.id());
            cluster.advanceTime(100);
            assertThat(of(slow).probes()).isEqualTo(Assessment.HEALTHY.probes());
        }
        assertThat(cluster.leader()).isSameAs(leader);
        assertThat(of(leader).faults()).isEmpty();

        cluster.advanceTime(1500);
        assertThat(cluster.leader()).isSameAs(followers.getLast());
    }
}
