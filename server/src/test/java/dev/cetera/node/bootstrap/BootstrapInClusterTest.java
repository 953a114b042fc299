package dev.cetera.node.bootstrap;

import static dev.cetera.node.engine.SteppedEngine.WAL_DIR;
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
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Bootstrap, join, restart and `--force-new-cluster` in a cluster.
class BootstrapInClusterTest {
    private static final String THREE_MEMBERS = "a=http://a:2380,b=http://b:2380,c=http://c:2380";

    private static Wal.Replay readWal(InMemoryCluster.TestMember member) throws Exception {
        return Wal.read(member.disk, WAL_DIR, Wal.SnapshotMark.NONE);
    }

    // Bootstrap

    @Test
    void initialMembersBootstrapWithIdenticalEntries() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            for (var member : cluster.members.values()) {
                member.start();
                member.stop();
            }
            var first = readWal(cluster.member("a"));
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
            for (var member : cluster.members.values()) {
                assertThat(readWal(member).entries()).usingRecursiveComparison().isEqualTo(first.entries());
                assertThat(ids).contains(readWal(member).metadata().nodeId());
                assertThat(readWal(member).metadata().clusterId())
                        .isEqualTo(first.metadata().clusterId());
            }
        }
    }

    @Test
    void wipedInitialMemberCannotBootstrapAgain() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var wiped = cluster.follower();
            long id = wiped.id();
            wiped.engine = null;
            wiped.disk = new dev.cetera.disk.FakeDisk(2);
            assertThatThrownBy(wiped::start)
                    .isInstanceOf(StartException.class)
                    .hasMessage("member " + Long.toHexString(id) + " has already been bootstrapped");
        }
    }

    @Test
    void clusterRecoversFromPowerLossOfAllMembers() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var put = cluster.leader().put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);
            for (var member : cluster.members.values()) {
                member.kill();
            }
            for (var member : cluster.members.values()) {
                member.start();
            }
            cluster.awaitReady();
            for (var member : cluster.members.values()) {
                assertThat(member.get("key")).isEqualTo("value");
            }
        }
    }

    @Test
    void restartRaisesTheCommitIndexToThatOfABackendWithTheMembership() throws Exception {
        try (var cluster = InMemoryCluster.startedAt("3.7", List.of("a", "b"))) {
            var member = cluster.leader();
            var other = cluster.follower();
            member.put("key", "value");
            cluster.runUntilIdle();
            member.engine().timers().commit();
            cluster.runUntilIdle();
            member.kill();
            other.kill();
            long storedCommit = readWal(member).hardState().commit();

            member.start();
            assertThat(member.engine().machine().membershipIndex())
                    .isGreaterThan(storedCommit)
                    .isEqualTo(member.state().status().commit());
        }
    }

    // Join

    /// Adds a member to the cluster, and prepares its start.
    private static InMemoryCluster.TestMember addJoiner(InMemoryCluster cluster, String initialCluster)
            throws Exception {
        var member = Member.of(77, List.of("http://d:2380"), "");
        var result = new RecordingCallback<ConfChangeResult>();
        cluster.leader().engine().proposer().reconfigure(id -> Members.add(id, member), result);
        cluster.advanceTime(200);
        assertThat(result.values).hasSize(1);
        var joiner = cluster.add("d", initialCluster);
        joiner.config = joiner.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
        return joiner;
    }

    @Test
    void addedMemberJoinsWithItsAssignedId() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.leader().put("key", "value");
            cluster.runUntilIdle();
            var joiner = addJoiner(cluster, THREE_MEMBERS + ",d=http://d:2380");
            joiner.start();
            assertThat(joiner.id()).isEqualTo(77);
            assertThat(joiner.state().clusterId())
                    .isEqualTo(cluster.leader().state().clusterId());
            assertThat(joiner.remotes).extracting(Member::id).hasSize(3).doesNotContain(77L);

            cluster.awaitReady();
            assertThat(joiner.get("key")).isEqualTo("value");
            cluster.advanceTime(200);
            assertThat(cluster.leader().state().membership().member(77))
                    .satisfies(member -> assertThat(member.name()).isEqualTo("d"));
        }
    }

    @Test
    void joinResumesAfterCrashAtAnyDiskOperation() throws Exception {
        long operations;
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var joiner = addJoiner(cluster, THREE_MEMBERS + ",d=http://d:2380");
            joiner.start();
            operations = joiner.disk.operations();
        }
        for (long operation = 1; operation <= operations; operation++) {
            try (var cluster = InMemoryCluster.started("a", "b", "c")) {
                var joiner = addJoiner(cluster, THREE_MEMBERS + ",d=http://d:2380");
                joiner.disk.failAt(operation, Fault.CRASH);
                try {
                    joiner.start();
                } catch (SimulatedCrash expected) {
                    // the injected crash
                }
                joiner.kill();
                joiner.start();
                cluster.awaitReady();
                assertThat(joiner.id()).as("cut at operation " + operation).isEqualTo(77);
            }
        }
    }

    @Test
    void joinerRestartedWithEmptyLogFetchesItsPeersAgain() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            cluster.leader().put("key", "value");
            cluster.runUntilIdle();
            var joiner = addJoiner(cluster, "a=http://a:2380,d=http://d:2380");
            joiner.start();
            joiner.kill();
            joiner.remotes.clear();
            joiner.start();
            assertThat(joiner.remotes)
                    .extracting(Member::id)
                    .containsExactly(cluster.member("a").id());
            cluster.awaitReady();
            assertThat(joiner.get("key")).isEqualTo("value");

            joiner.kill();
            joiner.remotes.clear();
            joiner.start();
            assertThat(joiner.remotes).as("its log says who is there").isEmpty();
        }
    }

    @Test
    void membersAreMatchedByAddressEvenIfTheirNamesSortDifferently() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var joiner = addJoiner(cluster, "a=http://zone:2380,b=http://b:2380,c=http://c:2380,d=http://d:2380");
            joiner.resolve = url -> List.of(url.replace("zone", "a"));
            joiner.start();
            cluster.awaitReady();

            assertThat(joiner.id()).isEqualTo(77);
        }
    }

    @Test
    void theStrictJoinCheckRefusesOnlyAMemberThatHasRunBefore() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var first = addJoiner(cluster, THREE_MEMBERS + ",d=http://d:2380");
            first.config = first.config.withSettings(first.config.settings().with("strict-join-check", "true"));
            first.start();
            cluster.awaitReady();
            cluster.advanceTime(2_000);
            first.kill();

            var wiped = cluster.add("d", THREE_MEMBERS + ",d=http://d:2380");
            wiped.config = first.config;
            assertThatThrownBy(wiped::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageStartingWith("member 4d has already been bootstrapped");
        }
    }

    @Test
    void joinFailsIfInitialClusterDoesNotMatchMembership() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var missingMember = addJoiner(cluster, "a=http://a:2380,b=http://b:2380,d=http://d:2380");
            assertThatThrownBy(missingMember::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageStartingWith("error validating peerURLs {ClusterID:"
                            + Long.toHexString(cluster.leader().state().clusterId()) + " Members:[&{ID:")
                    .hasMessageContaining(
                            "&{ID:4d RaftAttributes:{PeerURLs:[http://d:2380]} Attributes:{Name: ClientURLs:[]}}")
                    .hasMessageEndingWith("] RemovedMemberIDs:[]}: member count is unequal");
        }
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var mismatched = addJoiner(cluster, "a=http://a:2380,b=http://b:2380,x=http://x:2380,d=http://d:2380");
            assertThatThrownBy(mismatched::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageEndingWith("unmatched member while checking PeerURLs (\"http://c:2380\"(resolved from"
                            + " \"http://c:2380\") != \"http://d:2380\"(resolved from \"http://d:2380\"))");
        }
    }

    @Test
    void joinFailsIfNoPeerResponds() throws Exception {
        try (var cluster = new InMemoryCluster("a")) {
            var member = cluster.add("d", "a=http://a:2380,d=http://d:2380");
            member.config = member.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
            assertThatThrownBy(member::start)
                    .isInstanceOf(StartException.class)
                    .hasMessage("cannot fetch cluster info from peer urls: could not retrieve cluster information"
                            + " from the given urls");
        }
    }

    @Test
    void joinFailsIfClusterVersionIsTooNewOrUndecided() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var joiner = addJoiner(cluster, THREE_MEMBERS + ",d=http://d:2380");
            cluster.clusterVersion = "3.8.0";
            assertThatThrownBy(joiner::start)
                    .isInstanceOf(StartException.class)
                    .hasMessage("incompatible with current running cluster");
            cluster.clusterVersion = "not_decided";
            assertThatThrownBy(joiner::start)
                    .isInstanceOf(StartException.class)
                    .hasMessage("incompatible with current running cluster");
            cluster.clusterVersion = "3.2.0";
            joiner.start();
        }
    }

    // --force-new-cluster

    @Test
    void forceNewClusterKeepsUncommittedEntriesAndIdsAndRaisesTheRevision() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var put = cluster.leader().put("key", "value");
            cluster.advanceTime(100);
            assertThat(put.values).hasSize(1);
            var survivor = cluster.leader();
            cluster.partition(survivor);
            survivor.put("key", "uncommitted");
            survivor.runBatches();
            long clusterId = survivor.state().clusterId();
            long id = survivor.id();
            for (var member : cluster.members.values()) {
                member.stop();
            }

            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            survivor.start();
            cluster.awaitReady();

            assertThat(survivor.id()).isEqualTo(id);
            assertThat(survivor.state().clusterId()).isEqualTo(clusterId);
            assertThat(survivor.get("key")).isEqualTo("uncommitted");
            var view = survivor.engine().machine().store().view();
            assertThat(List.of(view.revision(), view.compactRevision())).containsOnly(1_000_000_003L);
            assertThat(survivor.state().membership().ids()).containsExactly(id);
            assertThat(survivor.state().confState().voters()).containsExactly(id);
            var secondPut = survivor.put("more", "value");
            cluster.runUntilIdle();
            assertThat(secondPut.values).hasSize(1);

            survivor.kill();
            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS);
            survivor.start();
            cluster.awaitReady();
            assertThat(survivor.state().membership().ids()).containsExactly(id);
            assertThat(survivor.get("more")).isEqualTo("value");
        }
    }

    @ParameterizedTest
    @CsvSource({"a, true", "a b c, false"})
    void forceNewClusterKeepsRevisionAndHistoryOfTheOnlyMemberOrWithoutItsGate(String names, boolean gate)
            throws Exception {
        try (var cluster = InMemoryCluster.started(names.split(" ", -1))) {
            var survivor = cluster.leader();
            survivor.put("key", "value");
            cluster.advanceTime(100);
            long compactRevision = survivor.engine().machine().store().view().compactRevision();
            cluster.members.values().forEach(InMemoryCluster.TestMember::kill);

            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            survivor.configure("feature-gates", "ForceNewClusterBumpRevision=" + gate);
            survivor.start();
            cluster.awaitReady();

            var view = survivor.engine().machine().store().view();
            assertThat(List.of(view.revision(), view.compactRevision())).containsExactly(2L, compactRevision);
        }
    }

    @Test
    void noCrashLetsForceNewClusterRemoveAVoterWithoutRaisingTheRevisionOnce() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var survivor = cluster.leader();
            survivor.put("key", "value");
            cluster.advanceTime(100);
            cluster.members.values().forEach(InMemoryCluster.TestMember::kill);
            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            var stopped = survivor.disk.copy();
            survivor.start();
            long operations = survivor.disk.operations();

            for (long operation = 1; operation <= operations; operation++) {
                survivor.disk = stopped.copy();
                survivor.disk.failAt(operation, Fault.CRASH);
                try {
                    survivor.start();
                } catch (SimulatedCrash _) {
                    // the injected crash
                }
                survivor.kill();
                survivor.start();
                assertThat(survivor.node().revision())
                        .as("crash at %d", operation)
                        .isEqualTo(1_000_000_002);
            }
        }
    }

    /// Recovers member `a` with the flag, and lets `d` join it.
    private static InMemoryCluster recoveredClusterWithNewMember() throws Exception {
        var cluster = InMemoryCluster.started("a", "b", "c");
        for (var member : cluster.members.values()) {
            member.stop();
        }
        var survivor = cluster.member("a");
        survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
        survivor.start();
        cluster.awaitReady();
        addJoiner(cluster, "a=http://a:2380,d=http://d:2380").start();
        cluster.awaitReady();
        return cluster;
    }

    @Test
    void repeatedForceNewClusterIsIgnoredWhileQuorumResponds() throws Exception {
        try (var cluster = recoveredClusterWithNewMember()) {
            var survivor = cluster.member("a");
            survivor.kill();

            survivor.start();
            cluster.awaitReady();

            assertThat(survivor.state().confState().voters()).containsExactlyInAnyOrder(survivor.id(), 77L);
        }
    }

    @Test
    void repeatedForceNewClusterTakesEffectWithoutQuorum() throws Exception {
        try (var cluster = recoveredClusterWithNewMember()) {
            var survivor = cluster.member("a");
            survivor.kill();
            cluster.member("d").paused = true;
            cluster.reportsVersion = _ -> {
                cluster.time.advanceWithoutTick(6_000);
                return false;
            };

            survivor.start();
            cluster.member("d").kill();
            cluster.awaitReady();

            assertThat(survivor.state().confState().voters()).containsExactly(survivor.id());
        }
    }

    @Test
    void forceNewClusterTakesEffectAgainAfterStartWithoutIt() throws Exception {
        try (var cluster = recoveredClusterWithNewMember()) {
            var survivor = cluster.member("a");
            var forcedConfig = survivor.config;
            survivor.stop();
            survivor.config = forcedConfig.withClustering(Clustering.DEFAULTS);
            survivor.start();
            survivor.kill();

            survivor.config = forcedConfig;
            survivor.start();
            cluster.member("d").kill();
            cluster.awaitReady();

            assertThat(survivor.state().confState().voters()).containsExactly(survivor.id());
        }
    }

    @Test
    void forceNewClusterKeepsEntriesUpToConsistentIndex() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.advanceTime(1_000);
            var survivor = cluster.leader();
            survivor.put("key", "value");
            cluster.runUntilIdle();
            survivor.engine().timers().commit();
            cluster.runUntilIdle();
            for (var member : cluster.members.values()) {
                member.kill();
            }
            var walAfterCrash = readWal(survivor);
            assertThat(walAfterCrash.hardState().commit())
                    .isLessThan(walAfterCrash.entries().getLast().index());

            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            survivor.start();
            cluster.awaitReady();
            var joiner = addJoiner(cluster, survivor.name + "=" + survivor.peerUrl + ",d=http://d:2380");
            joiner.start();
            cluster.awaitReady();
            assertThat(joiner.get("key")).isEqualTo("value");
            assertThat(joiner.engine().machine().store().view().revision())
                    .isEqualTo(survivor.engine().machine().store().view().revision());
        }
    }

    @Test
    void soleMembersAcknowledgedWritesSurviveRepeatedForceNewCluster() throws Exception {
        try (var cluster = new InMemoryCluster("a")) {
            var member = cluster.member("a");
            member.config = member.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            member.start();
            cluster.awaitReady();
            // The rejected change is in the log nevertheless.
            var rejectedChange = new RecordingCallback<ConfChangeResult>();
            member.engine()
                    .proposer()
                    .reconfigure(id -> Members.add(id, Member.of(7, List.of(member.peerUrl), "")), rejectedChange);
            cluster.advanceTime(1_000);
            assertThat(rejectedChange.values)
                    .containsExactly(new ConfChangeResult.Rejected(MembershipRefusal.PEER_URL_EXISTS));
            var put = member.put("key", "value");
            cluster.runUntilIdle();
            assertThat(put.values).hasSize(1);

            member.kill();
            assertThat(readWal(member).hardState().commit())
                    .as("etcd's tools discard what follows the commit index")
                    .isEqualTo(readWal(member).entries().getLast().index());
            member.start();
            cluster.awaitReady();
            assertThat(member.get("key")).isEqualTo("value");
        }
    }

    @Test
    void forceNewClusterKeepsTailWrittenAsSoleVoter() throws Exception {
        var entries = List.of(
                confChangeEntry(1, Members.add(0, Member.of(5, List.of("http://m5:1"), ""))),
                new dev.cetera.raft.Entry(1, 2, EntryType.NORMAL, new byte[] {1}),
                confChangeEntry(3, Members.add(0, Member.of(3, List.of("http://m3:1"), ""))),
                new dev.cetera.raft.Entry(1, 4, EntryType.NORMAL, new byte[] {2}));
        var before = new RecoveredState(new HardState(1, 5, 1), dev.cetera.raft.SnapshotMeta.NONE, entries, 0);

        var forced = ForceNewCluster.force(5, before, 0, new Members(new V2Store()), 0);

        assertThat(forced.recovered().entries()).hasSize(5).containsAll(entries);
        assertThat(forced.appended()).containsExactly(confChangeEntry(5, Members.remove(0, 3)));
    }

    private static dev.cetera.raft.Entry confChangeEntry(long index, dev.cetera.raft.ConfChange change) {
        return new dev.cetera.raft.Entry(1, index, EntryType.CONF_CHANGE, RaftCodec.encode(change));
    }

    /// Stops all members, and leaves one with a WAL that ends before its backend, as after copying two volumes at
    /// different times.
    private static void stopWithStaleWal(InMemoryCluster cluster, InMemoryCluster.TestMember member) throws Exception {
        member.stop();
        var segment = WAL_DIR.resolve(member.disk.list(WAL_DIR).getFirst());
        var staleSegment = member.disk.bytes(segment);
        member.start();
        cluster.awaitReady();
        for (int i = 0; i < 20; i++) {
            cluster.leader().put("key" + i, "value");
            cluster.runUntilIdle();
        }
        cluster.advanceTime(200);
        for (var other : cluster.members.values()) {
            other.stop();
        }
        member.disk.put(segment, staleSegment);
    }

    private static void assertJoinerGetsAllKeys(InMemoryCluster cluster, InMemoryCluster.TestMember member)
            throws Exception {
        member.start();
        cluster.awaitReady();
        var joiner = addJoiner(cluster, member.name + "=" + member.peerUrl + ",d=http://d:2380");
        joiner.start();
        cluster.awaitReady();
        for (int i = 0; i < 20; i++) {
            assertThat(joiner.get("key" + i)).isEqualTo("value");
        }
        assertThat(joiner.engine().machine().store().view().revision())
                .isEqualTo(member.engine().machine().store().view().revision());
    }

    @Test
    void joinerGetsKeysMissingFromSoleMembersStaleWal() throws Exception {
        try (var cluster = InMemoryCluster.started("a")) {
            var member = cluster.member("a");
            stopWithStaleWal(cluster, member);
            assertJoinerGetsAllKeys(cluster, member);
        }
    }

    @Test
    void joinerGetsKeysMissingFromStaleWalAfterForceNewCluster() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var survivor = cluster.follower();
            stopWithStaleWal(cluster, survivor);
            survivor.config = survivor.config.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            assertJoinerGetsAllKeys(cluster, survivor);
            assertThat(survivor.state().membership().ids()).containsExactlyInAnyOrder(survivor.id(), 77L);
        }
    }

    @Test
    void forceNewClusterCutsTheLogAtAnUncommittedChangeAndRemovesPeersInIdOrder() throws Exception {
        var entries = new ArrayList<dev.cetera.raft.Entry>();
        for (long id : List.of(-1L, 5L, 3L)) {
            var change = Members.add(0, Member.of(id, List.of("http://m" + id + ":1"), ""));
            entries.add(
                    new dev.cetera.raft.Entry(1, entries.size() + 1, EntryType.CONF_CHANGE, RaftCodec.encode(change)));
        }
        entries.add(new dev.cetera.raft.Entry(4, 4, EntryType.NORMAL, new byte[] {1}));
        entries.add(new dev.cetera.raft.Entry(4, 5, EntryType.CONF_CHANGE, RaftCodec.encode(Members.remove(0, 5))));
        entries.add(new dev.cetera.raft.Entry(4, 6, EntryType.NORMAL, new byte[] {2}));
        var before = new RecoveredState(new HardState(4, 3, 3), dev.cetera.raft.SnapshotMeta.NONE, entries, 0);

        var forced = ForceNewCluster.force(5, before, 0, new Members(new V2Store()), 0);

        assertThat(forced.appended())
                .hasSize(2)
                .allSatisfy(entry -> assertThat(entry.term()).isEqualTo(4));
        assertThat(RaftCodec.decodeConfChange(forced.appended().get(0).data())).isEqualTo(Members.remove(0, 3));
        assertThat(RaftCodec.decodeConfChange(forced.appended().get(1).data())).isEqualTo(Members.remove(0, -1));
        assertThat(forced.recovered().entries()).hasSize(6);
        assertThat(forced.recovered().entries().get(4).index()).isEqualTo(5);
        assertThat(forced.recovered().hardState()).isEqualTo(new HardState(4, 3, 6));

        var nonMember = ForceNewCluster.force(9, before, 0, new Members(new V2Store()), 0);
        var result = RaftCodec.decodeConfChange(nonMember.appended().getLast().data());
        assertThat(result).isEqualTo(Members.add(0, Member.of(9, List.of("http://localhost:2380"), "")));
    }
}
