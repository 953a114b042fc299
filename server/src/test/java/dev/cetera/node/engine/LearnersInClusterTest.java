package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteResponse;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.MoveLeaderResponse;
import dev.cetera.api.etcdserverpb.StatusResponse;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.config.Clustering;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.InMemoryCluster.One;
import dev.cetera.node.engine.SteppedEngine.Kept;
import dev.cetera.raft.Role;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Learners from their addition to their promotion.
class LearnersInClusterTest {
    private static Kept<MemberAddResponse> register(InMemoryCluster cluster, String name) throws Exception {
        cluster.pass(5_100); // the strict check needs steady connections
        var added = new Kept<MemberAddResponse>();
        var request = MemberAddRequest.newBuilder()
                .addPeerURLs("http://" + name + ":2380")
                .setIsLearner(true);
        cluster.leader().node().memberAdd(request.build(), added);
        cluster.pass(200);
        return added;
    }

    /// Adds a learner, and prepares its start.
    private static One addLearner(InMemoryCluster cluster, String name) throws Exception {
        assertThat(register(cluster, name).values).hasSize(1);
        var initialCluster = Stream.concat(cluster.all.keySet().stream(), Stream.of(name))
                .map(each -> each + "=http://" + each + ":2380")
                .collect(Collectors.joining(","));
        var learner = cluster.add(name, initialCluster);
        learner.config = learner.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
        return learner;
    }

    private static One joinLearner(InMemoryCluster cluster, String name) throws Exception {
        var learner = addLearner(cluster, name);
        learner.start();
        cluster.untilLed();
        return learner;
    }

    private static Kept<MemberPromoteResponse> promote(InMemoryCluster cluster, One through, long id) throws Exception {
        var promoted = new Kept<MemberPromoteResponse>();
        through.node().memberPromote(MemberPromoteRequest.newBuilder().setID(id).build(), null, promoted);
        cluster.pass(300);
        return promoted;
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4", "3.5", "3.6", "3.7"})
    void aLearnerJoinsASingleMemberAndIsPromoted(String release) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a"))) {
            var learner = joinLearner(cluster, "b");
            var status = new Kept<StatusResponse>();
            learner.node().status(status);
            assertThat(status.values.getFirst().getIsLearner()).isTrue();
            assertThat(cluster.leader().state().membership().members()).allMatch(Member::started);

            assertThat(promote(cluster, cluster.leader(), learner.id()).values).hasSize(1);
            assertThat(learner.node().isLearner()).isFalse();
            assertThat(learner.state().confState().voters()).hasSize(2);
        }
    }

    @Test
    void aFollowerForwardsThePromotionAndReturnsTheLeadersDecision() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.6", List.of("a", "b", "c"))) {
            var follower = cluster.follower();
            var learner = joinLearner(cluster, "d");
            assertThat(promote(cluster, follower, 99).refusals).containsExactly(Refusal.MEMBER_NOT_FOUND);
            assertThat(promote(cluster, follower, follower.id()).refusals).containsExactly(Refusal.MEMBER_NOT_LEARNER);

            learner.paused = true;
            for (int i = 0; i < 5; i++) {
                cluster.leader().put("key", "value");
            }
            assertThat(promote(cluster, follower, learner.id()).refusals).containsExactly(Refusal.LEARNER_NOT_READY);
            learner.paused = false;
            cluster.pass(300);

            cluster.asking = _ -> false;
            var promoted = promote(cluster, follower, learner.id());
            assertThat(promoted.isOpen())
                    .as("retried while the leader is unreachable")
                    .isTrue();
            cluster.asking = _ -> true;
            cluster.pass(300);
            assertThat(promoted.values.getFirst().getMembersList()).hasSize(4).noneMatch(each -> each.getIsLearner());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4", "3.6"})
    void anUpdateKeepsTheLearnerMark(String release) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a"))) {
            long id = register(cluster, "b").values.getFirst().getMember().getID();
            var updated = new Kept<MemberUpdateResponse>();
            var request = MemberUpdateRequest.newBuilder().setID(id).addPeerURLs("http://c:2380");
            cluster.leader().node().memberUpdate(request.build(), updated);
            cluster.pass(200);
            assertThat(updated.values).hasSize(1);
            assertThat(cluster.leader().state().membership().isLearner(id)).isTrue();

            // As etcd proposes it.
            cluster.leader()
                    .engine()
                    .proposer()
                    .reconfigure(
                            requestId -> Members.update(requestId, id, List.of("http://d:2380")), Callback.ignoring());
            cluster.pass(200);
            assertThat(cluster.leader().state().membership().isLearner(id)).isEqualTo(!release.equals("3.4"));
        }
    }

    @Test
    void theLimitIsOneBefore36() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.5", List.of("a"), "max-learners", "2")) {
            assertThat(register(cluster, "b").values).hasSize(1);
            assertThat(register(cluster, "c").refusals).containsExactly(Refusal.TOO_MANY_LEARNERS);
        }
    }

    @Test
    void aMemberWithALowerLimitNeitherJoinsNorRestarts() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.6", List.of("a"), "max-learners", "2")) {
            addLearner(cluster, "b");
            var second = addLearner(cluster, "c");
            assertThat(register(cluster, "d").refusals).containsExactly(Refusal.TOO_MANY_LEARNERS);
            assertThatThrownBy(second::start).hasMessageContaining("too many learner members in cluster");

            var first = cluster.one("a");
            first.stop();
            first.configure("max-learners", "1");
            assertThatThrownBy(first::start).hasMessageContaining("too many learner members in cluster");
            first.configure("max-learners", "2");
            first.start();
        }
    }

    @Test
    void leadershipIsNeverMovedToALearner() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.6", List.of("a"))) {
            var learner = joinLearner(cluster, "b");
            var leader = cluster.leader();
            var moved = new Kept<MoveLeaderResponse>();
            leader.node()
                    .moveLeader(
                            MoveLeaderRequest.newBuilder()
                                    .setTargetID(learner.id())
                                    .build(),
                            moved);
            assertThat(moved.refusals).containsExactly(Refusal.BAD_TRANSFEREE);
            leader.stop();
            cluster.pass(5_000);
            assertThat(learner.state().status().role()).isEqualTo(Role.FOLLOWER);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4", "3.6"})
    void aLearnerForcedIntoANewClusterBecomesItsVoter(String release) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a"))) {
            var learner = joinLearner(cluster, "b");
            cluster.leader().put("key", "value");
            cluster.pass(300);
            cluster.one("a").stop();
            learner.stop();
            learner.config = learner.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            learner.start();
            cluster.untilLed();
            assertThat(learner.leads()).isTrue();
            assertThat(learner.state().membership().members()).singleElement().matches(self -> !self.learner());
            assertThat(learner.get("key")).isEqualTo("value");
        }
    }

    @Test
    void aRefusedAdditionOfALearnersIdIsNoPromotionAtARestart() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.6", List.of("a"))) {
            var one = cluster.leader();
            var learner = register(cluster, "b").values.getFirst().getMember();
            var voter = Member.of(learner.getID(), learner.getPeerURLsList(), "");
            one.engine().proposer().reconfigure(id -> Members.add(id, voter), new Kept<>());
            cluster.pass(200);
            one.stop();
            one.start();
            cluster.untilLed();

            assertThat(one.state().confState().learners()).containsExactly(learner.getID());
        }
    }
}
