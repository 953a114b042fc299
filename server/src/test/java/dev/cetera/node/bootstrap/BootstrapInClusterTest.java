package dev.cetera.node.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.MembershipRefusal;
import dev.cetera.config.Clustering;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.Kept;
import dev.cetera.node.raft.ConfChangeResult;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.v2.V2Store;
import dev.cetera.wal.Wal;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Bootstrap, join, restart and `--force-new-cluster` in a cluster.
class BootstrapInClusterTest {
    private static final String THREE = "a=http://a:2380,b=http://b:2380,c=http://c:2380";

    private static Wal.Replay log(InMemoryCluster.One one) throws Exception {
        return Wal.read(one.disk, SteppedEngine.WAL, Wal.SnapshotMark.NONE);
    }

    // Bootstrap

    @Test
    void allFoundersBeginWithTheSameEntries() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            for (var one : cluster.all.values()) {
                one.start();
                one.stop();
            }
            var first = log(cluster.one("a"));
            assertThat(first.hardState()).isEqualTo(new HardState(1, 0, 3));
            assertThat(first.entries()).hasSize(3).allSatisfy(entry -> {
                assertThat(entry.term()).isEqualTo(1);
                assertThat(entry.type()).isEqualTo(EntryType.CONF_CHANGE);
            });
            var ids = new ArrayList<Long>();
            for (var entry : first.entries()) {
                ids.add(RaftCodec.decodeConfChange(entry.data()).nodeId());
            }
            assertThat(ids).isSortedAccordingTo(Long::compareUnsigned);
            for (var one : cluster.all.values()) {
                assertThat(log(one).entries()).usingRecursiveComparison().isEqualTo(first.entries());
                assertThat(ids).contains(log(one).metadata().nodeId());
                assertThat(log(one).metadata().clusterId())
                        .isEqualTo(first.metadata().clusterId());
            }
        }
    }

    @Test
    void aFounderThatHasLostItsDataDoesNotBeginAgain() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var lost = cluster.follower();
            long id = lost.id();
            lost.engine = null;
            lost.disk = new dev.cetera.disk.FakeDisk(2);
            assertThatThrownBy(lost::start)
                    .isInstanceOf(StartException.class)
                    .hasMessage("member " + Long.toHexString(id) + " has already been bootstrapped");
        }
    }

    @Test
    void afterAPowerLossOfAllTheClusterGoesOn() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var put = cluster.leader().put("key", "value");
            cluster.settle();
            assertThat(put.values).hasSize(1);
            for (var one : cluster.all.values()) {
                one.kill();
            }
            for (var one : cluster.all.values()) {
                one.start();
            }
            cluster.untilLed();
            for (var one : cluster.all.values()) {
                assertThat(one.get("key")).isEqualTo("value");
            }
        }
    }

    // Join

    /// Adds a member to the cluster, and prepares its start.
    private static InMemoryCluster.One newcomer(InMemoryCluster cluster, String flag) throws Exception {
        var member = Member.of(77, List.of("http://d:2380"), "");
        var added = new Kept<ConfChangeResult>();
        cluster.leader().engine().proposer().reconfigure(id -> Members.add(id, member), added);
        cluster.pass(200);
        assertThat(added.values).hasSize(1);
        var one = cluster.add("d", flag);
        one.config = one.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
        return one;
    }

    @Test
    void aMemberThatWasAddedJoinsUnderTheIdentityThatItWasGiven() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.leader().put("key", "value");
            cluster.settle();
            var joins = newcomer(cluster, THREE + ",d=http://d:2380");
            joins.start();
            assertThat(joins.id()).isEqualTo(77);
            assertThat(joins.state().clusterId())
                    .isEqualTo(cluster.leader().state().clusterId());
            assertThat(joins.remotes).extracting(Member::id).hasSize(3).doesNotContain(77L);

            cluster.untilLed();
            assertThat(joins.get("key")).isEqualTo("value");
            cluster.pass(200);
            assertThat(cluster.leader().state().membership().member(77))
                    .satisfies(member -> assertThat(member.name()).isEqualTo("d"));
        }
    }

    @Test
    void joiningThatIsCutShortAnywhereIsTakenUpAgain() throws Exception {
        long operations;
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var joins = newcomer(cluster, THREE + ",d=http://d:2380");
            joins.start();
            operations = joins.disk.operations();
        }
        for (long operation = 1; operation <= operations; operation++) {
            try (var cluster = InMemoryCluster.started("a", "b", "c")) {
                var joins = newcomer(cluster, THREE + ",d=http://d:2380");
                joins.disk.failAt(operation, Fault.CRASH);
                try {
                    joins.start();
                } catch (SimulatedCrash expected) {
                    // the injected crash
                }
                joins.kill();
                joins.start();
                cluster.untilLed();
                assertThat(joins.id()).as("cut at operation " + operation).isEqualTo(77);
            }
        }
    }

    @Test
    void aMemberThatStoppedBeforeItWasGivenAnythingKnowsWhomToAnswer() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            cluster.leader().put("key", "value");
            cluster.settle();
            var joins = newcomer(cluster, "a=http://a:2380,d=http://d:2380");
            joins.start();
            joins.kill();
            joins.remotes.clear();
            joins.start();
            assertThat(joins.remotes)
                    .extracting(Member::id)
                    .containsExactly(cluster.one("a").id());
            cluster.untilLed();
            assertThat(joins.get("key")).isEqualTo("value");

            joins.kill();
            joins.remotes.clear();
            joins.start();
            assertThat(joins.remotes).as("its log says who is there").isEmpty();
        }
    }

    @Test
    void membersAreMatchedByAddressEvenIfTheirNamesSortDifferently() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var joins = newcomer(cluster, "a=http://zone:2380,b=http://b:2380,c=http://c:2380,d=http://d:2380");
            joins.resolve = url -> url.replace("zone", "a");
            joins.start();
            cluster.untilLed();

            assertThat(joins.id()).isEqualTo(77);
        }
    }

    @Test
    void theStrictJoinCheckRefusesOnlyAMemberThatHasRunBefore() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var first = newcomer(cluster, THREE + ",d=http://d:2380");
            first.config = first.config.withSettings(first.config.settings().with("strict-join-check", "true"));
            first.start();
            cluster.untilLed();
            cluster.pass(2_000);
            first.kill();

            var empty = cluster.add("d", THREE + ",d=http://d:2380");
            empty.config = first.config;
            assertThatThrownBy(empty::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageStartingWith("member 4d has already been bootstrapped");
        }
    }

    @Test
    void nobodyJoinsAClusterThatTheFlagsDoNotDescribe() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var fewer = newcomer(cluster, "a=http://a:2380,b=http://b:2380,d=http://d:2380");
            assertThatThrownBy(fewer::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageStartingWith("error validating peerURLs {ClusterID:"
                            + Long.toHexString(cluster.leader().state().clusterId()) + " Members:[&{ID:")
                    .hasMessageContaining(
                            "&{ID:4d RaftAttributes:{PeerURLs:[http://d:2380]} Attributes:{Name: ClientURLs:[]}}")
                    .hasMessageEndingWith("] RemovedMemberIDs:[]}: member count is unequal");
        }
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var other = newcomer(cluster, "a=http://a:2380,b=http://b:2380,x=http://x:2380,d=http://d:2380");
            assertThatThrownBy(other::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageEndingWith("unmatched member while checking PeerURLs (\"http://c:2380\"(resolved from"
                            + " \"http://c:2380\") != \"http://d:2380\"(resolved from \"http://d:2380\"))");
        }
    }

    @Test
    void nobodyJoinsWhereNobodyAnswers() throws Exception {
        try (var cluster = new InMemoryCluster("a")) {
            var alone = cluster.add("d", "a=http://a:2380,d=http://d:2380");
            alone.config = alone.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
            assertThatThrownBy(alone::start)
                    .isInstanceOf(StartException.class)
                    .hasMessage("cannot fetch cluster info from peer urls: could not retrieve cluster information"
                            + " from the given urls");
        }
    }

    @Test
    void nobodyJoinsAClusterOfANewerVersion() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var joins = newcomer(cluster, THREE + ",d=http://d:2380");
            cluster.clusterVersion = "3.8.0";
            assertThatThrownBy(joins::start)
                    .isInstanceOf(StartException.class)
                    .hasMessage("incompatible with current running cluster");
            cluster.clusterVersion = "not_decided";
            assertThatThrownBy(joins::start)
                    .isInstanceOf(StartException.class)
                    .hasMessage("incompatible with current running cluster");
            cluster.clusterVersion = "3.2.0";
            joins.start();
        }
    }

    // --force-new-cluster

    @Test
    void aMemberForcedToBeAloneKeepsWhatWasCommittedAndItsIdentity() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var put = cluster.leader().put("key", "value");
            cluster.pass(100);
            assertThat(put.values).hasSize(1);
            var survivor = cluster.leader();
            cluster.cutOff(survivor);
            survivor.put("key", "uncommitted");
            survivor.turn();
            long clusterId = survivor.state().clusterId();
            long id = survivor.id();
            for (var one : cluster.all.values()) {
                one.stop();
            }

            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            survivor.start();
            cluster.untilLed();

            assertThat(survivor.id()).isEqualTo(id);
            assertThat(survivor.state().clusterId()).isEqualTo(clusterId);
            assertThat(survivor.get("key")).isEqualTo("value");
            assertThat(survivor.state().membership().ids()).containsExactly(id);
            assertThat(survivor.state().confState().voters()).containsExactly(id);
            var more = survivor.put("more", "value");
            cluster.settle();
            assertThat(more.values).hasSize(1);

            survivor.kill();
            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS);
            survivor.start();
            cluster.untilLed();
            assertThat(survivor.state().membership().ids()).containsExactly(id);
            assertThat(survivor.get("more")).isEqualTo("value");
        }
    }

    /// Recovers member `a` with the flag, and lets `d` join it.
    private static InMemoryCluster regrown() throws Exception {
        var cluster = InMemoryCluster.started("a", "b", "c");
        for (var one : cluster.all.values()) {
            one.stop();
        }
        var survivor = cluster.one("a");
        survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
        survivor.start();
        cluster.untilLed();
        newcomer(cluster, "a=http://a:2380,d=http://d:2380").start();
        cluster.untilLed();
        return cluster;
    }

    @Test
    void aForgottenFlagIsIgnoredWhileTheOtherMembersRespond() throws Exception {
        try (var cluster = regrown()) {
            var survivor = cluster.one("a");
            survivor.kill();

            survivor.start();
            cluster.untilLed();

            assertThat(survivor.state().confState().voters()).containsExactlyInAnyOrder(survivor.id(), 77L);
        }
    }

    @Test
    void aSecondRecoveryWorksWhenTheOtherMembersDoNotRespond() throws Exception {
        try (var cluster = regrown()) {
            var survivor = cluster.one("a");
            survivor.kill();
            cluster.one("d").paused = true;
            cluster.reportsVersion = _ -> {
                cluster.time.skip(6_000);
                return false;
            };

            survivor.start();
            cluster.one("d").kill();
            cluster.untilLed();

            assertThat(survivor.state().confState().voters()).containsExactly(survivor.id());
        }
    }

    @Test
    void theFlagTakesEffectAgainAfterAStartWithoutIt() throws Exception {
        try (var cluster = regrown()) {
            var survivor = cluster.one("a");
            var forced = survivor.config;
            survivor.stop();
            survivor.config = forced.withClustering(Clustering.DEFAULTS);
            survivor.start();
            survivor.kill();

            survivor.config = forced;
            survivor.start();
            cluster.one("d").kill();
            cluster.untilLed();

            assertThat(survivor.state().confState().voters()).containsExactly(survivor.id());
        }
    }

    @Test
    void aMemberForcedToBeAloneKeepsWhatOnlyItsDatabaseKnowsToBeCommitted() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.pass(1_000);
            var survivor = cluster.leader();
            survivor.put("key", "value");
            cluster.settle();
            survivor.engine().timers().commit();
            cluster.settle();
            for (var one : cluster.all.values()) {
                one.kill();
            }
            var left = log(survivor);
            assertThat(left.hardState().commit())
                    .isLessThan(left.entries().getLast().index());

            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            survivor.start();
            cluster.untilLed();
            var joins = newcomer(cluster, survivor.name + "=" + survivor.peerUrl + ",d=http://d:2380");
            joins.start();
            cluster.untilLed();
            assertThat(joins.get("key")).isEqualTo("value");
            assertThat(joins.engine().machine().store().view().revision())
                    .isEqualTo(survivor.engine().machine().store().view().revision());
        }
    }

    @Test
    void whatAMemberHasAcknowledgedAloneSurvivesThatItIsForcedAgain() throws Exception {
        try (var cluster = new InMemoryCluster("a")) {
            var alone = cluster.one("a");
            alone.config = alone.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            alone.start();
            cluster.untilLed();
            // The rejected change is in the log nevertheless.
            var refused = new Kept<ConfChangeResult>();
            alone.engine()
                    .proposer()
                    .reconfigure(id -> Members.add(id, Member.of(7, List.of(alone.peerUrl), "")), refused);
            cluster.pass(1_000);
            assertThat(refused.values).containsExactly(new ConfChangeResult.Refused(MembershipRefusal.PEER_URL_EXISTS));
            var put = alone.put("key", "value");
            cluster.settle();
            assertThat(put.values).hasSize(1);

            alone.kill();
            assertThat(log(alone).hardState().commit())
                    .as("etcd's tools discard what follows the commit index")
                    .isEqualTo(log(alone).entries().getLast().index());
            alone.start();
            cluster.untilLed();
            assertThat(alone.get("key")).isEqualTo("value");
        }
    }

    @Test
    void forcingKeepsOfAnUncommittedTailWhatNeededNobodyElse() throws Exception {
        var entries = List.of(
                change(1, Members.add(0, Member.of(5, List.of("http://m5:1"), ""))),
                new dev.cetera.raft.Entry(1, 2, EntryType.NORMAL, new byte[] {1}),
                change(3, Members.add(0, Member.of(3, List.of("http://m3:1"), ""))),
                new dev.cetera.raft.Entry(1, 4, EntryType.NORMAL, new byte[] {2}));
        var before = new RecoveredState(new HardState(1, 5, 1), dev.cetera.raft.SnapshotMeta.NONE, entries, 0);

        var forced = ForceNewCluster.force(5, before, 0, new Members(new V2Store()), 0);

        assertThat(forced.recovered().entries()).hasSize(4).startsWith(entries.get(0), entries.get(1), entries.get(2));
        assertThat(forced.appended()).containsExactly(change(4, Members.remove(0, 3)));
    }

    private static dev.cetera.raft.Entry change(long index, dev.cetera.raft.ConfChange change) {
        return new dev.cetera.raft.Entry(1, index, EntryType.CONF_CHANGE, RaftCodec.encode(change));
    }

    /// Stops all members, and leaves one with a WAL that ends before its backend, as after copying two volumes at
    /// different times.
    private static void stopWithOlderLog(InMemoryCluster cluster, InMemoryCluster.One one) throws Exception {
        one.stop();
        var segment = SteppedEngine.WAL.resolve(one.disk.list(SteppedEngine.WAL).getFirst());
        var older = one.disk.bytes(segment);
        one.start();
        cluster.untilLed();
        for (int i = 0; i < 20; i++) {
            cluster.leader().put("key" + i, "value");
            cluster.settle();
        }
        cluster.pass(200);
        for (var each : cluster.all.values()) {
            each.stop();
        }
        one.disk.put(segment, older);
    }

    private static void joinsWithAllKeys(InMemoryCluster cluster, InMemoryCluster.One alone) throws Exception {
        alone.start();
        cluster.untilLed();
        var joins = newcomer(cluster, alone.name + "=" + alone.peerUrl + ",d=http://d:2380");
        joins.start();
        cluster.untilLed();
        for (int i = 0; i < 20; i++) {
            assertThat(joins.get("key" + i)).isEqualTo("value");
        }
        assertThat(joins.engine().machine().store().view().revision())
                .isEqualTo(alone.engine().machine().store().view().revision());
    }

    @Test
    void whoJoinsAMemberThatWentOnBehindItsDatabaseGetsWhatTheLogHadLost() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var alone = cluster.one("a");
            stopWithOlderLog(cluster, alone);
            joinsWithAllKeys(cluster, alone);
        }
    }

    @Test
    void whoJoinsAMemberThatWasForcedToBeAloneGetsWhatTheLogHadLost() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var survivor = cluster.follower();
            stopWithOlderLog(cluster, survivor);
            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            joinsWithAllKeys(cluster, survivor);
            assertThat(survivor.state().membership().ids()).containsExactlyInAnyOrder(survivor.id(), 77L);
        }
    }

    @Test
    void forcingDropsTheUncommittedTailAndRemovesTheOthersInOrder() throws Exception {
        var entries = new ArrayList<dev.cetera.raft.Entry>();
        for (long id : List.of(-1L, 5L, 3L)) {
            var change = Members.add(0, Member.of(id, List.of("http://m" + id + ":1"), ""));
            entries.add(
                    new dev.cetera.raft.Entry(1, entries.size() + 1, EntryType.CONF_CHANGE, RaftCodec.encode(change)));
        }
        entries.add(new dev.cetera.raft.Entry(4, 4, EntryType.NORMAL, new byte[] {1}));
        entries.add(new dev.cetera.raft.Entry(4, 5, EntryType.NORMAL, new byte[] {2}));
        var before = new RecoveredState(new HardState(4, 3, 4), dev.cetera.raft.SnapshotMeta.NONE, entries, 0);

        var forced = ForceNewCluster.force(5, before, 0, new Members(new V2Store()), 0);

        assertThat(forced.appended())
                .hasSize(2)
                .allSatisfy(entry -> assertThat(entry.term()).isEqualTo(4));
        assertThat(RaftCodec.decodeConfChange(forced.appended().get(0).data())).isEqualTo(Members.remove(0, 3));
        assertThat(RaftCodec.decodeConfChange(forced.appended().get(1).data())).isEqualTo(Members.remove(0, -1));
        assertThat(forced.recovered().entries()).hasSize(6);
        assertThat(forced.recovered().entries().get(4).index()).isEqualTo(5);
        assertThat(forced.recovered().hardState()).isEqualTo(new HardState(4, 3, 6));

        var stranger = ForceNewCluster.force(9, before, 0, new Members(new V2Store()), 0);
        var added = RaftCodec.decodeConfChange(stranger.appended().getLast().data());
        assertThat(added).isEqualTo(Members.add(0, Member.of(9, List.of("http://localhost:2380"), "")));
    }
}
