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
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.raft.Role;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Learners from their addition to their promotion.
class LearnersInClusterTest {
    private static RecordingCallback<MemberAddResponse> callMemberAdd(InMemoryCluster cluster, String name)
            throws Exception {
        cluster.advanceTime(5_100); // the strict check needs steady connections
        var response = new RecordingCallback<MemberAddResponse>();
        var request = MemberAddRequest.newBuilder()
                .addPeerURLs("http://" + name + ":2380")
                .setIsLearner(true);
        cluster.leader().node().memberAdd(request.build(), response);
        cluster.advanceTime(200);
        return response;
    }

    /// Adds a learner, and prepares its start.
    private static TestMember addLearner(InMemoryCluster cluster, String name) throws Exception {
        assertThat(callMemberAdd(cluster, name).values).hasSize(1);
        var initialCluster = Stream.concat(cluster.members.keySet().stream(), Stream.of(name))
                .map(memberName -> memberName + "=http://" + memberName + ":2380")
                .collect(Collectors.joining(","));
        var learner = cluster.add(name, initialCluster);
        learner.config = learner.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
        return learner;
    }

    private static TestMember joinLearner(InMemoryCluster cluster, String name) throws Exception {
        var learner = addLearner(cluster, name);
        learner.start();
        cluster.awaitReady();
        return learner;
    }

    private static RecordingCallback<MemberPromoteResponse> promote(InMemoryCluster cluster, TestMember via, long id)
            throws Exception {
        var response = new RecordingCallback<MemberPromoteResponse>();
        via.node().memberPromote(MemberPromoteRequest.newBuilder().setID(id).build(), null, response);
        cluster.advanceTime(300);
        return response;
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4", "3.5", "3.6", "3.7"})
    void aLearnerJoinsASingleMemberAndIsPromoted(String release) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a"))) {
            var learner = joinLearner(cluster, "b");
            var status = new RecordingCallback<StatusResponse>();
            learner.node().status(status);
            assertThat(status.values.getFirst().getIsLearner()).isTrue();
            assertThat(cluster.leader().state().membership().members()).allMatch(Member::isStarted);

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
            cluster.advanceTime(300);

            cluster.respondsToPeers = _ -> false;
            var response = promote(cluster, follower, learner.id());
            assertThat(response.isPending())
                    .as("retried while the leader is unreachable")
                    .isTrue();
            cluster.respondsToPeers = _ -> true;
            cluster.advanceTime(300);
            assertThat(response.values.getFirst().getMembersList())
                    .hasSize(4)
                    .noneMatch(member -> member.getIsLearner());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4", "3.6"})
    void memberUpdateKeepsIsLearner(String release) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a"))) {
            long id = callMemberAdd(cluster, "b").values.getFirst().getMember().getID();
            var response = new RecordingCallback<MemberUpdateResponse>();
            var request = MemberUpdateRequest.newBuilder().setID(id).addPeerURLs("http://c:2380");
            cluster.leader().node().memberUpdate(request.build(), response);
            cluster.advanceTime(200);
            assertThat(response.values).hasSize(1);
            assertThat(cluster.leader().state().membership().isLearner(id)).isTrue();

            // As etcd proposes it.
            cluster.leader()
                    .engine()
                    .proposer()
                    .reconfigure(requestId -> Members.update(requestId, id, List.of("http://d:2380")), Callback.noop());
            cluster.advanceTime(200);
            assertThat(cluster.leader().state().membership().isLearner(id)).isEqualTo(!release.equals("3.4"));
        }
    }

    @Test
    void maxLearnersIsOneBefore36() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.5", List.of("a"), "max-learners", "2")) {
            assertThat(callMemberAdd(cluster, "b").values).hasSize(1);
            assertThat(callMemberAdd(cluster, "c").refusals).containsExactly(Refusal.TOO_MANY_LEARNERS);
        }
    }

    @Test
    void memberWithLowerMaxLearnersCannotJoinOrRestart() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.6", List.of("a"), "max-learners", "2")) {
            addLearner(cluster, "b");
            var second = addLearner(cluster, "c");
            assertThat(callMemberAdd(cluster, "d").refusals).containsExactly(Refusal.TOO_MANY_LEARNERS);
            assertThatThrownBy(second::start).hasMessageContaining("too many learner members in cluster");

            var first = cluster.member("a");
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
            var response = new RecordingCallback<MoveLeaderResponse>();
            leader.node()
                    .moveLeader(
                            MoveLeaderRequest.newBuilder()
                                    .setTargetID(learner.id())
                                    .build(),
                            response);
            assertThat(response.refusals).containsExactly(Refusal.BAD_TRANSFEREE);
            leader.stop();
            cluster.advanceTime(5_000);
            assertThat(learner.state().status().role()).isEqualTo(Role.FOLLOWER);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.4", "3.6"})
    void forceNewClusterPromotesLearnerToVoter(String release) throws Exception {
        try (var cluster = InMemoryCluster.startedAt(release, List.of("a"))) {
            var learner = joinLearner(cluster, "b");
            cluster.leader().put("key", "value");
            cluster.advanceTime(300);
            cluster.member("a").stop();
            learner.stop();
            learner.config = learner.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            learner.start();
            cluster.awaitReady();
            assertThat(learner.isLeader()).isTrue();
            assertThat(learner.state().membership().members()).singleElement().matches(self -> !self.learner());
            assertThat(learner.get("key")).isEqualTo("value");
        }
    }

    @Test
    void rejectedAddNodeOfLearnerIdDoesNotPromoteItAtRestart() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.6", List.of("a"))) {
            var leader = cluster.leader();
            var learner = callMemberAdd(cluster, "b").values.getFirst().getMember();
            var voter = Member.of(learner.getID(), learner.getPeerURLsList(), "");
            leader.engine().proposer().reconfigure(id -> Members.add(id, voter), new RecordingCallback<>());
            cluster.advanceTime(200);
            leader.stop();
            leader.start();
            cluster.awaitReady();

            assertThat(leader.state().confState().learners()).containsExactly(learner.getID());
        }
    }
}
