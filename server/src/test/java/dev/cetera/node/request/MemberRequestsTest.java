package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberAddResponse;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteResponse;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveResponse;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Membership;
import dev.cetera.config.Clustering;
import dev.cetera.config.Clustering.Caution;
import dev.cetera.logs.LogLines;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.runtime.LeadershipHandover;
import dev.cetera.node.spi.OutgoingSnapshot;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Message;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

final class MemberRequestsTest {
    /// A transport that only reports which members are reachable.
    private record ReachabilityTransport(LongPredicate reachable) implements RaftTransport {
        @Override
        public void send(List<Message> messages) {}

        @Override
        public void sendSnapshot(OutgoingSnapshot snapshot) {}

        @Override
        public void updateMembers(Membership membership) {}

        @Override
        public void addRemotes(List<dev.cetera.cluster.Member> others) {}

        @Override
        public OptionalLong activeSince(long member) {
            return reachable.test(member) ? OptionalLong.of(0) : OptionalLong.empty();
        }
    }

    private static MemberRequests strictRequests(
            InMemoryCluster cluster, InMemoryCluster.TestMember member, LongPredicate reachable) {
        return new MemberRequests(
                member.state(),
                raftRequests(member.engine()),
                member.config,
                new ReachabilityTransport(reachable),
                cluster.time);
    }

    private static MemberRequests nonStrictRequests(InMemoryCluster cluster, InMemoryCluster.TestMember member) {
        var config = member.config.withClustering(Clustering.DEFAULTS.withCaution(Caution.NONE));
        return new MemberRequests(
                member.state(),
                raftRequests(member.engine()),
                config,
                new ReachabilityTransport(_ -> false),
                cluster.time);
    }

    /// One of those that [MemberRequests] has.
    private interface Operation<Q, A> {
        void execute(Authorizer authorizer, Q request, Callback<A> callback);
    }

    private static <Q, A> RecordingCallback<A> execute(InMemoryCluster cluster, Operation<Q, A> operation, Q request)
            throws Exception {
        var result = new RecordingCallback<A>();
        operation.execute(new Authorizer(cluster.leader().engine().machine(), new Caller.Member()), request, result);
        cluster.runUntilIdle();
        cluster.advanceTime(300);
        return result;
    }

    private static RecordingCallback<MemberAddResponse> add(
            InMemoryCluster cluster, MemberRequests requests, String... urls) throws Exception {
        var request =
                MemberAddRequest.newBuilder().addAllPeerURLs(List.of(urls)).build();
        return execute(cluster, requests::add, request);
    }

    private static RecordingCallback<MemberRemoveResponse> remove(
            InMemoryCluster cluster, MemberRequests requests, long id) throws Exception {
        return execute(
                cluster,
                requests::remove,
                MemberRemoveRequest.newBuilder().setID(id).build());
    }

    private static RecordingCallback<MemberUpdateResponse> update(
            InMemoryCluster cluster, MemberRequests requests, long id, String... urls) throws Exception {
        var request = MemberUpdateRequest.newBuilder()
                .setID(id)
                .addAllPeerURLs(List.of(urls))
                .build();
        return execute(cluster, requests::update, request);
    }

    @Test
    void addedMemberIdIsDerivedFromPeerUrlsAndTime() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            long unixSeconds = cluster.time.unixNanos() / 1_000_000_000;
            var result =
                    add(cluster, strictRequests(cluster, cluster.follower(), _ -> true), "http://d:2", "HTTP://d:1");

            var response = result.values.getFirst();
            assertThat(response.getMember().getID())
                    .isEqualTo(MemberId.ofAddedMember(List.of("http://d:1", "http://d:2"), unixSeconds));
            assertThat(response.getMember().getPeerURLsList()).containsExactly("http://d:1", "http://d:2");
            assertThat(response.getMembersList())
                    .extracting(Member::getName)
                    .containsExactlyInAnyOrder("a", "b", "c", "");
            for (var clusterMember : cluster.members.values()) {
                assertThat(clusterMember.state().membership().members()).hasSize(4);
            }
        }
    }

    @Test
    void malformedPeerUrlsAreRejected() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var requests = strictRequests(cluster, cluster.leader(), _ -> true);
            assertThat(add(cluster, requests).refusals).containsExactly(Refusal.BAD_MEMBER_URLS);
            assertThat(add(cluster, requests, "http://d").refusals).containsExactly(Refusal.BAD_MEMBER_URLS);
            long leaderId = cluster.leader().id();
            assertThat(update(cluster, requests, leaderId, "nonsense").refusals)
                    .containsExactly(Refusal.BAD_MEMBER_URLS);
            assertThat(update(cluster, requests, leaderId).refusals).containsExactly(Refusal.BAD_MEMBER_URLS);
            assertThat(update(cluster, requests, leaderId + 1, "nonsense").refusals)
                    .containsExactly(Refusal.MEMBER_NOT_FOUND);
        }
    }

    @Test
    void duplicatePeerUrlIsRejected() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var member = cluster.leader();
            var requests = strictRequests(cluster, member, _ -> true);
            var usedUrl = cluster.follower().peerUrl;
            assertThat(add(cluster, requests, usedUrl).refusals).containsExactly(Refusal.PEER_URL_EXISTS);
            assertThat(update(cluster, requests, member.id(), usedUrl).refusals)
                    .containsExactly(Refusal.PEER_URL_EXISTS);
        }
    }

    @Test
    void memberUpdateKeepsPeerUrlOrder() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var member = cluster.leader();
            var result = update(
                    cluster, strictRequests(cluster, member, _ -> true), member.id(), "http://z:1", "http://y:1");
            assertThat(result.values.getFirst().getMembers(0).getPeerURLsList())
                    .containsExactly("http://z:1", "http://y:1");
        }
    }

    @Test
    void removeOrUpdateOfUnknownMemberFailsWithMemberNotFound() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var requests = strictRequests(cluster, cluster.leader(), _ -> true);
            assertThat(remove(cluster, requests, 99).refusals).containsExactly(Refusal.MEMBER_NOT_FOUND);
            assertThat(update(cluster, requests, 99, "http://z:1").refusals).containsExactly(Refusal.MEMBER_NOT_FOUND);

            long followerId = cluster.follower().id();
            assertThat(remove(cluster, requests, followerId).values).hasSize(1);
            assertThat(remove(cluster, requests, followerId).refusals).containsExactly(Refusal.MEMBER_NOT_FOUND);
        }
    }

    @Test
    void strictReconfigCheckRejectsChangesWhilePeersAreDisconnected() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var member = cluster.leader();
            var disconnected = strictRequests(cluster, member, _ -> false);
            assertThat(add(cluster, disconnected, "http://d:1").refusals).containsExactly(Refusal.UNHEALTHY);
            assertThat(remove(cluster, disconnected, member.id()).refusals).containsExactly(Refusal.UNHEALTHY);
            assertThat(add(cluster, nonStrictRequests(cluster, member), "http://d:1").values)
                    .hasSize(1);
        }
    }

    @Test
    void learnerAddAndPromoteAreRejectedAt33() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var requests = strictRequests(cluster, cluster.leader(), _ -> true);
            RecordingCallback<MemberAddResponse> result = execute(
                    cluster,
                    requests::add,
                    MemberAddRequest.newBuilder()
                            .addPeerURLs("http://d:1")
                            .setIsLearner(true)
                            .build());
            assertThat(result.refusals).containsExactly(Refusal.LEARNERS_NEED_NEWER_CLUSTER);
            RecordingCallback<MemberPromoteResponse> promotion = execute(
                    cluster,
                    (_, request, callback) -> cluster.leader().node().memberPromote(request, null, callback),
                    MemberPromoteRequest.newBuilder().setID(1).build());
            assertThat(promotion.refusals).containsExactly(Refusal.LEARNERS_NEED_NEWER_CLUSTER);
        }
    }

    @Test
    void stoppingLeaderTransfersLeadershipToConnectedVoter() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            var successor = cluster.follower();
            var transport = new ReachabilityTransport(id -> id == successor.id());
            long lastIndex = leader.state().status().lastIndex();
            var leadershipHandover = handover(leader.engine(), transport, 60_000_000_000L);
            var handoverThread = Thread.ofVirtual().start(() -> {
                try {
                    leadershipHandover.run();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
            while (handoverThread.isAlive()) {
                cluster.runUntilIdle();
                Thread.onSpinWait();
            }
            assertThat(successor.isLeader()).isTrue();
            assertThat(successor.state().status().lastIndex())
                    .as("no probe precedes the first entry of the new term")
                    .isEqualTo(lastIndex + 1);
        }
    }

    @Test
    void leaderTransferAtShutdownIsSkippedWithoutLeadershipOrPeers() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c");
                var singleMember = InMemoryCluster.started("a");
                var log = new LogLines("etcdserver")) {
            handover(cluster.follower().engine(), RaftTransport.NONE, 1_000_000).run();
            var singleMemberHandover = handover(singleMember.leader().engine(), RaftTransport.NONE, 1_000_000);
            singleMemberHandover.run();
            singleMemberHandover.run();
            handover(cluster.leader().engine(), RaftTransport.NONE, 1_000_000).run();
            assertThat(log.lines)
                    .containsOnlyOnce(
                            "skipped leadership transfer for stopping non-leader member",
                            "skipped leadership transfer for single member cluster",
                            MemberId.text(cluster.leader().id())
                                    + " failed to transfer leadership (etcdserver: unhealthy cluster)");
        }
    }

    @Test
    void repeatedLeaderTransferPicksAnotherTransferee() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c");
                var log = new LogLines("etcdserver")) {
            var leader = cluster.leader();
            var leadershipHandover = handover(leader.engine(), new ReachabilityTransport(_ -> true), 1_000_000);
            leadershipHandover.run();
            leadershipHandover.run();
            cluster.runUntilIdle();
            assertThat(log.lines.stream().filter(line -> line.contains("starts leadership transfer")))
                    .hasSize(2)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void clusterVersionStaysAt30UntilAllMembersReportTheirVersion() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.member("a").start();
            cluster.member("b").start();
            cluster.advanceTime(5_000);
            var version = cluster.leader().state().membership().version();
            assertThat(version).hasToString("3.0.0");

            cluster.member("c").start();
            cluster.advanceTime(6_000);
            assertThat(cluster.leader().state().membership().version()).hasToString("3.3.0");
        }
    }

    private static RaftRequests raftRequests(Engine engine) {
        return new RaftRequests(
                engine.proposer(),
                engine.consensus(),
                engine.environment().time(),
                engine.environment().metrics());
    }

    private static LeadershipHandover handover(Engine engine, RaftTransport transport, long timeoutNanos) {
        var time = engine.environment().time();
        return new LeadershipHandover(engine.state(), engine.consensus(), transport, time, timeoutNanos);
    }
}
