package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.ceterapb.MemberRelease;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.cetera.api.etcdserverpb.DowngradeResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import dev.cetera.api.etcdserverpb.LeaseCheckpointRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.apply.StoredCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.entry.EntryPayload;
import dev.cetera.logs.LogLines;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.InMemoryCluster.One;
import dev.cetera.node.engine.SteppedEngine.Kept;
import dev.cetera.node.snapshot.WalHistoryFile;
import dev.cetera.raft.Message;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Online changes of a cluster's release.
class ReleaseChangeTest {
    private static final List<String> ONE = List.of("a");
    private static final List<String> THREE = List.of("a", "b", "c");

    private static InMemoryCluster started(String release, List<String> names) throws Exception {
        var cluster = InMemoryCluster.startedAt(release, names);
        cluster.reportsTruly = true;
        return cluster;
    }

    private static Version version(String release) {
        return Objects.requireNonNull(Releases.named(release)).withoutPatch();
    }

    private static Version version(One one) {
        return Objects.requireNonNull(one.state().membership().version());
    }

    private static ChangeReleaseRequest.Builder request(InMemoryCluster cluster, String target) {
        return ChangeReleaseRequest.newBuilder()
                .setTarget(target)
                .setDowngrade(VersionPolicy.isUpgrade(version(target), version(cluster.leader())));
    }

    private static ChangeReleaseResponse call(InMemoryCluster cluster, ChangeReleaseRequest.Builder request)
            throws Exception {
        var response = new Kept<ChangeReleaseResponse>();
        cluster.leader().node().changeRelease(request.build(), response);
        cluster.pass(200);
        assertThat(response.refusals).isEmpty();
        return response.values.getFirst();
    }

    private static void change(InMemoryCluster cluster, String target) throws Exception {
        var request = request(cluster, target);
        assertThat(call(cluster, request).getStep()).isEqualTo("set the cluster version to " + target);
        assertThat(call(cluster, request).getComplete()).isTrue();
    }

    private static void proposeChange(One one, String target) {
        var request = Members.setVersionIf(one.state().membership(), version(target));
        one.engine().proposer().proposeInternal(request, Callback.ignoring());
    }

    private static Kept<V2Outcome> v2(One one, Request.Builder request) {
        var outcome = new Kept<V2Outcome>();
        one.engine().proposer().proposeV2(request.build(), outcome);
        return outcome;
    }

    private static Request.Builder v2Put() {
        return V2Store.request(0, "PUT").setPath(V2Store.KEYS + "/key").setVal("value");
    }

    private static void restart(InMemoryCluster cluster, One one) throws Exception {
        one.kill();
        one.stuck.clear();
        one.start();
        cluster.untilLed();
    }

    private static List<String> pending(ChangeReleaseResponse response) {
        return response.getMembersList().stream()
                .map(MemberRelease::getPending)
                .filter(text -> !text.isEmpty())
                .toList();
    }

    private static void restartWithAutoUpgrade(InMemoryCluster cluster, One one, String release) throws Exception {
        one.configure("auto-upgrade-release", release);
        restart(cluster, one);
        cluster.pass(9_000);
    }

    private static void downgrade(InMemoryCluster cluster, DowngradeAction action, String target) throws Exception {
        var response = new Kept<DowngradeResponse>();
        cluster.leader()
                .node()
                .downgrade(
                        DowngradeRequest.newBuilder()
                                .setAction(action)
                                .setVersion(target)
                                .build(),
                        response);
        cluster.pass(9_000);
        assertThat(response.values).hasSize(1);
    }

    /// Returns each member's cluster version and the server version that its clients see, such as `3.6/3.7`.
    private static List<String> versions(InMemoryCluster cluster) {
        return cluster.all.values().stream()
                .map(one -> version(one).shortText() + "/"
                        + one.state().reportedRelease().shortText())
                .toList();
    }

    static List<Arguments> pairs() {
        var pairs = new ArrayList<Arguments>();
        for (var from : Releases.ALL) {
            Releases.ALL.stream()
                    .filter(to -> !to.equals(from))
                    .forEach(to -> pairs.add(Arguments.of(from.shortText(), to.shortText())));
        }
        return pairs;
    }

    @Test
    void entriesOfTheOldReleaseAreNotServedFromTheWal() throws Exception {
        try (var cluster = started("3.5", ONE)) {
            var one = cluster.leader();
            one.stop();
            one.logLimits = one.logLimits.withWalBytes(1 << 20).withSnapshotBytes(1_000);
            one.start();
            cluster.untilLed();
            long before = one.state().appliedIndex();
            change(cluster, "3.4");
            for (int i = 0; i < 20; i++) {
                one.put("key", "x".repeat(1_000));
                cluster.settle();
            }
            long first = one.state().firstIndex();
            assertThat(first).isGreaterThan(before + 1).isLessThan(one.state().firstIndexInMemory());

            var history = new WalHistoryFile(
                    one.disk, one.config.memberDir(), one.state().appliedIndex(), () -> 0);
            assertThat(history.floorAtStart()).as("after a restart").isEqualTo(first - 1);
        }
    }

    @ParameterizedTest
    @MethodSource("pairs")
    void aChangeLeavesNothingOfTheOldReleaseToReplayAndSurvivesRestarts(String from, String to) throws Exception {
        try (var cluster = started(from, THREE)) {
            cluster.leader().put("key", "value");
            cluster.settle();
            long before = cluster.leader().state().appliedIndex();
            change(cluster, to);
            for (var one : cluster.all.values()) {
                assertThat(one.state().release()).isEqualTo(Releases.named(to));
                assertThat(one.state().firstIndex()).isGreaterThan(before + 1);
                one.kill();
                one.start();
                assertThat(one.state().appliedIndex()).as("the snapshot").isGreaterThan(before);
                assertThat(one.state().release()).isEqualTo(Releases.named(to));
                assertThat(one.get("key")).isEqualTo("value");
                try (var file = one.engine().machine().backend().snapshot()) {
                    var stored = new StoredCluster(file);
                    assertThat(stored.version()).isEqualTo(version(to));
                    assertThat(stored.storageVersion() != null).isEqualTo(Feature.STORAGE_VERSION.in(version(to)));
                    assertThat(file.get(Bucket.META, MetaKey.TERM.bytes()) != null)
                            .isEqualTo(Feature.RAFT_META_KEYS.in(version(to)));
                }
            }
            cluster.untilLed();
            cluster.pass(9_000);
            assertThat(version(cluster.leader())).isEqualTo(version(to));
            assertThat(cluster.databasesDelivered).isZero();
        }
    }

    @Test
    void aDryRunABadTargetAndTheWrongDirectionChangeNothing() throws Exception {
        try (var cluster = started("3.5", ONE)) {
            var leader = cluster.leader();
            long before = leader.state().appliedIndex();
            assertThat(call(cluster, request(cluster, "3.7").setDryRun(true)).getStep())
                    .isEqualTo("set the cluster version to 3.7");
            assertThat(call(cluster, request(cluster, "3.4").setDowngrade(false))
                            .getObstaclesList())
                    .containsExactly("the cluster version is 3.5, so 3.4 is a downgrade");
            var unknown = new Kept<ChangeReleaseResponse>();
            leader.node().changeRelease(request(cluster, "3.7").setTarget("3.2").build(), unknown);
            assertThat(unknown.refusals).containsExactly(Refusal.UNKNOWN_RELEASE);
            assertThat(leader.state().appliedIndex()).isEqualTo(before);
        }
    }

    @Test
    void v2KeysAndLearnersAreObstacles() throws Exception {
        try (var cluster = started("3.3", ONE)) {
            v2(cluster.leader(), v2Put());
            cluster.settle();
            assertThat(call(cluster, request(cluster, "3.6")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .startsWith("the v2 store has keys");
            assertThat(call(cluster, request(cluster, "3.5")).getWarningsList())
                    .singleElement()
                    .asString()
                    .contains("--enable-v2");

            var learner = new Member(7, List.of("http://d:2380"), "", List.of(), true);
            cluster.leader().engine().proposer().reconfigure(id -> Members.add(id, learner), Callback.ignoring());
            cluster.settle();
            assertThat(call(cluster, request(cluster, "3.3")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .startsWith("release 3.3 allows no learner");
            assertThat(version(cluster.leader())).isEqualTo(version("3.5"));
        }
    }

    @Test
    void aV2WriteThatOvertakesTheUpgradeStopsIt() throws Exception {
        try (var cluster = started("3.5", ONE)) {
            var one = cluster.leader();
            one.stuck.add(Engine.Stage.BOLT);
            var write = v2(one, v2Put());
            proposeChange(one, "3.6");
            cluster.settle();
            assertThat(write.values).singleElement().isInstanceOf(V2Outcome.Done.class);
            restart(cluster, one);
            assertThat(version(one)).isEqualTo(version("3.5"));
            assertThat(one.engine().machine().v2().hasUserKeys()).isTrue();
        }
    }

    @Test
    void aV2WriteBehindTheUpgradeFailsAndDoesNotPreventARestart() throws Exception {
        try (var cluster = started("3.5", ONE)) {
            var one = cluster.leader();
            one.stuck.add(Engine.Stage.BOLT);
            proposeChange(one, "3.6");
            var write = v2(one, v2Put());
            cluster.settle();
            assertThat(write.values).singleElement().isInstanceOf(V2Outcome.Refused.class);
            one.engine().machine().backend().commit();
            restart(cluster, one);
            assertThat(version(one)).isEqualTo(version("3.6"));

            one.stuck.add(Engine.Stage.BOLT);
            one.engine().proposer().legacy(id -> v2Put().setID(id).build());
            cluster.settle();
            assertThat(one.state().readyVersion())
                    .as("etcd would crash at the entry")
                    .isNull();
            restart(cluster, one);
            assertThat(one.engine().machine().v2().hasUserKeys()).isFalse();
            assertThat(one.state().readyVersion()).isEqualTo(version("3.6"));
        }
    }

    @Test
    void aMemberThatIsAddedMeanwhileStopsTheChange() throws Exception {
        try (var cluster = started("3.5", THREE)) {
            var leader = cluster.leader();
            var added = Member.of(7, List.of("http://d:2380"), "");
            leader.engine().proposer().reconfigure(id -> Members.add(id, added), Callback.ignoring());
            proposeChange(leader, "3.7");
            cluster.pass(200);
            assertThat(leader.state().membership().members()).hasSize(4);
            assertThat(version(leader)).isEqualTo(version("3.5"));
            assertThat(pending(call(cluster, request(cluster, "3.7")))).containsExactly("does not respond");
            assertThat(version(leader)).isEqualTo(version("3.5"));
        }
    }

    @Test
    void v2IndexesAgreeAfterADowngradeFrom36() throws Exception {
        try (var cluster = started("3.6", THREE)) {
            restart(cluster, cluster.follower());
            change(cluster, "3.3");
            var indexes = new ArrayList<Long>();
            for (var one : cluster.all.values()) {
                var read = one.engine().machine().v2().read(V2Store.KEYS, V2Store.Depth.TREE, 0);
                indexes.add(((V2Outcome.Listed) read).index());
            }
            assertThat(indexes).containsOnly(indexes.getFirst());
        }
    }

    @Test
    void aMemberThatMissedTheUpgradeNeitherUndoesItNorProposesAV2Entry() throws Exception {
        try (var cluster = started("3.4", THREE)) {
            var behind = cluster.follower();
            behind.stuck.add(Engine.Stage.APPLY);
            call(cluster, request(cluster, "3.5"));
            cluster.pass(9_000);
            assertThat(behind.state().release()).isEqualTo(Releases.named("3.4"));
            assertThat(version(cluster.leader())).isEqualTo(version("3.5"));
            assertThat(pending(call(cluster, request(cluster, "3.5")))).containsExactly("is saving a snapshot");

            behind.kill();
            behind.stuck.clear();
            proposeChange(cluster.leader(), "3.7");
            cluster.pass(6_000);
            var proposed = new ArrayList<byte[]>();
            cluster.weather = messages -> {
                for (var message : messages) {
                    if (message instanceof Message.Propose propose) {
                        propose.payloads().forEach(payload -> proposed.add(payload.data()));
                    }
                }
                return messages;
            };
            behind.start();
            cluster.untilLed();
            assertThat(proposed).isNotEmpty().allSatisfy(data -> {
                assertThat(EntryPayload.decode(data)).isInstanceOf(EntryPayload.V3.class);
            });
        }
    }

    @Test
    void theLeaderKeepsEntriesThatAFollowerLacksForAMoment() throws Exception {
        try (var cluster = started("3.3", THREE)) {
            var behind = cluster.follower();
            cluster.cutOff(behind);
            proposeChange(cluster.leader(), "3.7");
            cluster.pass(500);
            assertThat(cluster.leader().state().readyVersion()).isNull();
            cluster.heal();
            cluster.pass(500);
            assertThat(behind.state().readyVersion()).isEqualTo(version("3.7"));
            assertThat(cluster.leader().state().readyVersion()).isEqualTo(version("3.7"));
            assertThat(cluster.databasesDelivered).isZero();
        }
    }

    @Test
    void aSnapshotThatFoundNoSpaceIsRepeated() throws Exception {
        try (var cluster = started("3.7", ONE)) {
            var one = cluster.leader();
            one.stuck.add(Engine.Stage.BOLT);
            call(cluster, request(cluster, "3.3"));
            one.disk.limitCapacity(one.disk.usedBytes());
            one.stuck.clear();
            cluster.pass(1_000);
            assertThat(call(cluster, request(cluster, "3.3")).getComplete()).isFalse();
            one.disk.limitCapacity(Long.MAX_VALUE);
            cluster.pass(6_000);
            assertThat(call(cluster, request(cluster, "3.3")).getComplete()).isTrue();
        }
    }

    @Test
    void aCheckpointDoesNotOutliveARoundTripThrough33() throws Exception {
        try (var cluster = started("3.6", ONE)) {
            var one = cluster.leader();
            one.propose(InternalRaftRequest.newBuilder()
                    .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(1_000)));
            one.propose(InternalRaftRequest.newBuilder()
                    .setLeaseCheckpoint(LeaseCheckpointRequest.newBuilder()
                            .addCheckpoints(
                                    LeaseCheckpoint.newBuilder().setID(1).setRemainingTTL(20))));
            cluster.settle();
            change(cluster, "3.3");
            change(cluster, "3.6");
            restart(cluster, one);
            assertThat(one.engine()
                            .machine()
                            .leases()
                            .timeToLive(1, cluster.time.nanos())
                            .remainingSeconds())
                    .isGreaterThan(900);
        }
    }

    @Test
    void anUpgradeFollowsEtcdMembersThroughEachMinorVersion() throws Exception {
        try (var cluster = started("3.4", THREE)) {
            long etcd = cluster.follower().id();
            var request = request(cluster, "3.7");
            for (var releases : List.of("3.4 3.5", "3.5 3.6", "3.6 3.7")) {
                var running = releases.substring(0, 3);
                var next = releases.substring(4);
                cluster.fixedReleases.put(etcd, running + ".9");
                assertThat(pending(call(cluster, request)))
                        .containsExactly("must be restarted with etcd " + next + " or with Cetera");
                assertThat(version(cluster.leader())).isEqualTo(version(running));
                cluster.fixedReleases.put(etcd, next + ".9");
                assertThat(call(cluster, request).getStep()).isEqualTo("set the cluster version to " + next);
            }
            assertThat(call(cluster, request).getComplete()).isTrue();
        }
    }

    @Test
    void beyondEtcdsOwnDowngradeAnEtcdMemberIsAnObstacle() throws Exception {
        try (var cluster = started("3.6", THREE)) {
            long etcd = cluster.follower().id();
            cluster.fixedReleases.put(etcd, "3.6.18");
            assertThat(call(cluster, request(cluster, "3.4")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .contains("runs etcd 3.6.18", "replace it by Cetera first");

            var request = request(cluster, "3.5");
            assertThat(call(cluster, request).getStep()).isEqualTo("enable etcd's downgrade to 3.5");
            cluster.pass(5_000);
            assertThat(pending(call(cluster, request))).containsExactly("must be restarted with etcd 3.5");
            cluster.fixedReleases.put(etcd, "3.5.37");
            assertThat(call(cluster, request).getStep()).isEqualTo("cancel the downgrade that is enabled");
            assertThat(call(cluster, request).getComplete()).isTrue();
            assertThat(call(cluster, request(cluster, "3.4")).getObstaclesList())
                    .hasSize(1);
        }
    }

    @Test
    void theVersionRisesToTheLowestSettingOnceEveryMemberHasOne() throws Exception {
        try (var cluster = started("3.4", THREE);
                var log = new LogLines("etcdserver")) {
            restartWithAutoUpgrade(cluster, cluster.one("a"), "latest");
            restartWithAutoUpgrade(cluster, cluster.one("b"), "3.6");
            assertThat(versions(cluster)).containsExactly("3.4/3.7", "3.4/3.6", "3.4/3.4");
            assertThat(cluster.one("a").state().versions().server())
                    .as("what an etcd leader sees")
                    .startsWith("3.4.");
            assertThat(log.lines)
                    .contains("the cluster version stays at 3.4: member c has no higher --auto-upgrade-release");

            cluster.reportsVersion = one -> !one.name.equals("b");
            restartWithAutoUpgrade(cluster, cluster.one("c"), "latest");
            assertThat(version(cluster.leader())).isEqualTo(version("3.4"));
            cluster.reportsVersion = _ -> true;
            cluster.pass(5_000);
            assertThat(versions(cluster)).containsExactly("3.6/3.7", "3.6/3.6", "3.6/3.7");
        }
    }

    @Test
    void anAutomaticUpgradeWaitsForAnEtcdMember() throws Exception {
        try (var cluster = started("3.6", THREE)) {
            long etcd = cluster.one("c").id();
            cluster.fixedReleases.put(etcd, "3.6.18");
            restartWithAutoUpgrade(cluster, cluster.one("a"), "latest");
            restartWithAutoUpgrade(cluster, cluster.one("b"), "latest");
            assertThat(version(cluster.leader())).isEqualTo(version("3.6"));
            cluster.fixedReleases.put(etcd, "3.7.5");
            cluster.pass(5_000);
            assertThat(versions(cluster)).containsOnly("3.7/3.7");
        }
    }

    @Test
    void anAutomaticUpgradeKeepsV2KeysAndWarnsOnce() throws Exception {
        try (var cluster = started("3.5", ONE);
                var log = new LogLines("etcdserver")) {
            var one = cluster.leader();
            v2(one, v2Put());
            cluster.pass(200);
            restartWithAutoUpgrade(cluster, one, "latest");
            assertThat(version(one)).isEqualTo(version("3.5"));
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("the cluster version stays at 3.5: the v2 store has keys"))
                    .hasSize(1);

            v2(one, V2Store.request(0, "DELETE").setPath(V2Store.KEYS + "/key"));
            cluster.pass(5_000);
            assertThat(version(one)).isEqualTo(version("3.7"));
        }
    }

    @Test
    void aMemberWithoutTheSettingNamesTheCommandOnce() throws Exception {
        try (var log = new LogLines("etcdserver")) {
            for (var release : List.of("3.6", "3.7")) {
                try (var cluster = started(release, ONE)) {
                    cluster.pass(20_000);
                }
            }
            assertThat(log.lines)
                    .filteredOn(line -> line.contains("could present"))
                    .singleElement()
                    .asString()
                    .contains("presents release 3.6", "'ceteractl cluster upgrade 3.7'", "--auto-upgrade-release=3.7");
        }
    }

    @Test
    void theSettingIsAnObstacleToARequestedDowngrade() throws Exception {
        try (var cluster = started("3.7", THREE)) {
            restartWithAutoUpgrade(cluster, cluster.one("b"), "3.6");
            assertThat(call(cluster, request(cluster, "3.5")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .startsWith("member b has --auto-upgrade-release=3.6");
            change(cluster, "3.6");
        }
    }

    @Test
    void cancellingADowngradeRestoresTheVersionUnderAnotherLeader() throws Exception {
        try (var cluster = started("3.7", THREE)) {
            downgrade(cluster, DowngradeAction.ENABLE, "3.6");
            var leader = cluster.leader();
            cluster.cutOff(leader);
            cluster.pass(5_000);
            cluster.heal();
            cluster.pass(5_000);
            assertThat(cluster.leader()).isNotSameAs(leader);
            assertThat(versions(cluster)).containsOnly("3.6/3.7");

            downgrade(cluster, DowngradeAction.CANCEL, "");
            assertThat(versions(cluster)).containsOnly("3.7/3.7");
            change(cluster, "3.6");
            cluster.pass(9_000);
            assertThat(versions(cluster)).containsOnly("3.6/3.6");
        }
    }

    @Test
    void cancellingADowngradeKeepsTheLowerVersionOnceAMemberHasRestarted() throws Exception {
        try (var cluster = started("3.7", THREE)) {
            downgrade(cluster, DowngradeAction.ENABLE, "3.6");
            restart(cluster, cluster.one("b"));
            assertThat(versions(cluster)).containsExactly("3.6/3.7", "3.6/3.6", "3.6/3.7");
            downgrade(cluster, DowngradeAction.CANCEL, "");
            assertThat(versions(cluster)).containsOnly("3.6/3.6");
        }
    }

    @Test
    void withTheSettingADowngradeOutlastsRestartsUntilItIsCancelled() throws Exception {
        try (var cluster = started("3.7", ONE)) {
            downgrade(cluster, DowngradeAction.ENABLE, "3.6");
            restartWithAutoUpgrade(cluster, cluster.leader(), "3.7");
            assertThat(versions(cluster)).containsOnly("3.6/3.7");
            downgrade(cluster, DowngradeAction.CANCEL, "");
            assertThat(versions(cluster)).containsOnly("3.7/3.7");
        }
    }

    @Test
    void aRequestedDowngradeCompletesAnEnabledOne() throws Exception {
        try (var cluster = started("3.7", THREE)) {
            downgrade(cluster, DowngradeAction.ENABLE, "3.6");
            var request = request(cluster, "3.6").setDowngrade(true);
            assertThat(call(cluster, request).getStep()).isEqualTo("cancel the downgrade that is enabled");
            assertThat(call(cluster, request).getComplete()).isTrue();
            cluster.pass(9_000);
            assertThat(versions(cluster)).containsOnly("3.6/3.6");
        }
    }
}
