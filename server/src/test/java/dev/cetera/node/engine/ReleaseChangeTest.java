package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.ceterapb.ChangeReleaseRequest;
import dev.cetera.api.ceterapb.ChangeReleaseResponse;
import dev.cetera.api.ceterapb.MemberRelease;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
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
import dev.cetera.node.Caller;
import dev.cetera.node.engine.InMemoryCluster.TestMember;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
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
    private static final List<String> ONE_MEMBER = List.of("a");
    private static final List<String> THREE_MEMBERS = List.of("a", "b", "c");

    private static InMemoryCluster started(String release, List<String> names) throws Exception {
        var cluster = InMemoryCluster.startedAt(release, names);
        cluster.reportsOwnVersions = true;
        return cluster;
    }

    private static Version version(String release) {
        return Objects.requireNonNull(Releases.byName(release)).withoutPatch();
    }

    private static Version version(TestMember member) {
        return Objects.requireNonNull(member.state().membership().version());
    }

    private static ChangeReleaseRequest.Builder request(InMemoryCluster cluster, String target) {
        return ChangeReleaseRequest.newBuilder()
                .setTarget(target)
                .setDowngrade(VersionPolicy.isUpgrade(version(target), version(cluster.leader())));
    }

    private static ChangeReleaseResponse call(InMemoryCluster cluster, ChangeReleaseRequest.Builder request)
            throws Exception {
        var response = new RecordingCallback<ChangeReleaseResponse>();
        cluster.leader().node().changeRelease(request.build(), response);
        cluster.advanceTime(200);
        assertThat(response.refusals).isEmpty();
        return response.values.getFirst();
    }

    private static void changeRelease(InMemoryCluster cluster, String target) throws Exception {
        var request = request(cluster, target);
        assertThat(call(cluster, request).getStep()).isEqualTo("set the cluster version to " + target);
        assertThat(call(cluster, request).getComplete()).isTrue();
    }

    private static void proposeChange(TestMember member, String target) {
        var request = Members.setVersionIf(member.state().membership(), version(target));
        member.engine().proposer().proposeInternal(request, Callback.noop());
    }

    private static RecordingCallback<V2Outcome> proposeV2(TestMember member, Request.Builder request) {
        var outcome = new RecordingCallback<V2Outcome>();
        member.engine().proposer().proposeV2(request.build(), outcome);
        return outcome;
    }

    private static Request.Builder v2Put() {
        return V2Store.request(0, "PUT").setPath(V2Store.KEYS_PREFIX + "/key").setVal("value");
    }

    private static void restart(InMemoryCluster cluster, TestMember member) throws Exception {
        member.kill();
        member.stalledStages.clear();
        member.start();
        cluster.awaitReady();
    }

    private static List<String> pendingReasons(ChangeReleaseResponse response) {
        return response.getMembersList().stream()
                .map(MemberRelease::getPending)
                .filter(text -> !text.isEmpty())
                .toList();
    }

    private static void restartWithAutoUpgrade(InMemoryCluster cluster, TestMember member, String release)
            throws Exception {
        member.configure("auto-upgrade-release", release);
        restart(cluster, member);
        cluster.advanceTime(9_000);
    }

    private static void downgrade(InMemoryCluster cluster, DowngradeAction action, String target) throws Exception {
        var response = new RecordingCallback<DowngradeResponse>();
        cluster.leader()
                .node()
                .downgrade(
                        DowngradeRequest.newBuilder()
                                .setAction(action)
                                .setVersion(target)
                                .build(),
                        response);
        cluster.advanceTime(9_000);
        assertThat(response.values).hasSize(1);
    }

    /// Returns each member's cluster version and the server version that its clients see, such as `3.6/3.7`.
    private static List<String> versions(InMemoryCluster cluster) {
        return cluster.members.values().stream()
                .map(member -> version(member).shortText() + "/"
                        + member.state().reportedRelease().shortText())
                .toList();
    }

    static List<Arguments> releasePairs() {
        var releasePairs = new ArrayList<Arguments>();
        for (var from : Releases.ALL) {
            Releases.ALL.stream()
                    .filter(to -> !to.equals(from))
                    .forEach(to -> releasePairs.add(Arguments.of(from.shortText(), to.shortText())));
        }
        return releasePairs;
    }

    @Test
    void entriesOfTheOldReleaseAreNotServedFromTheWal() throws Exception {
        try (var cluster = started("3.5", ONE_MEMBER)) {
            var member = cluster.leader();
            member.stop();
            member.logLimits = member.logLimits.withWalBytes(1 << 20).withSnapshotBytes(1_000);
            member.start();
            cluster.awaitReady();
            long appliedIndex = member.state().appliedIndex();
            changeRelease(cluster, "3.4");
            for (int i = 0; i < 20; i++) {
                member.put("key", "x".repeat(1_000));
                cluster.runUntilIdle();
            }
            long firstIndex = member.state().firstIndex();
            assertThat(firstIndex)
                    .isGreaterThan(appliedIndex + 1)
                    .isLessThan(member.state().firstIndexInMemory());

            var history = new WalHistoryFile(
                    member.disk, member.config.memberDir(), member.state().appliedIndex(), () -> 0);
            assertThat(history.floorAtStart()).as("after a restart").isEqualTo(firstIndex - 1);
        }
    }

    @ParameterizedTest
    @MethodSource("releasePairs")
    void releaseChangeTruncatesLogAndSurvivesRestart(String from, String to) throws Exception {
        try (var cluster = started(from, THREE_MEMBERS)) {
            cluster.leader().put("key", "value");
            cluster.runUntilIdle();
            long appliedIndex = cluster.leader().state().appliedIndex();
            changeRelease(cluster, to);
            for (var member : cluster.members.values()) {
                assertThat(member.state().release()).isEqualTo(Releases.byName(to));
                assertThat(member.state().firstIndex()).isGreaterThan(appliedIndex + 1);
                member.kill();
                member.start();
                assertThat(member.state().appliedIndex()).as("the snapshot").isGreaterThan(appliedIndex);
                assertThat(member.state().release()).isEqualTo(Releases.byName(to));
                assertThat(member.get("key")).isEqualTo("value");
                try (var file = member.engine().machine().backend().snapshot()) {
                    var stored = new StoredCluster(file);
                    assertThat(stored.version()).isEqualTo(version(to));
                    assertThat(stored.storageVersion() != null).isEqualTo(Feature.STORAGE_VERSION.in(version(to)));
                    assertThat(file.get(Bucket.META, MetaKey.TERM.bytes()) != null)
                            .isEqualTo(Feature.RAFT_META_KEYS.in(version(to)));
                }
            }
            cluster.awaitReady();
            cluster.advanceTime(9_000);
            assertThat(version(cluster.leader())).isEqualTo(version(to));
            assertThat(cluster.snapshotsDelivered).isZero();
        }
    }

    @Test
    void aDryRunABadTargetAndTheWrongDirectionChangeNothing() throws Exception {
        try (var cluster = started("3.5", ONE_MEMBER)) {
            var leader = cluster.leader();
            long appliedIndex = leader.state().appliedIndex();
            assertThat(call(cluster, request(cluster, "3.7").setDryRun(true)).getStep())
                    .isEqualTo("set the cluster version to 3.7");
            assertThat(call(cluster, request(cluster, "3.4").setDowngrade(false))
                            .getObstaclesList())
                    .containsExactly("the cluster version is 3.5, so 3.4 is a downgrade");
            var unknown = new RecordingCallback<ChangeReleaseResponse>();
            leader.node().changeRelease(request(cluster, "3.7").setTarget("3.2").build(), unknown);
            assertThat(unknown.refusals).containsExactly(Refusal.UNKNOWN_RELEASE);
            assertThat(leader.state().appliedIndex()).isEqualTo(appliedIndex);
        }
    }

    @Test
    void anUpgradeTo37WarnsOfRenewalsOnlyWithAuthentication() throws Exception {
        try (var cluster = started("3.6", ONE_MEMBER)) {
            var request = request(cluster, "3.7").setDryRun(true);
            assertThat(call(cluster, request).getWarningsList()).isEmpty();
            var node = cluster.leader().node();
            for (var change : List.of(
                    InternalRaftRequest.newBuilder()
                            .setAuthUserAdd(AuthUserAddRequest.newBuilder()
                                    .setName("root")
                                    .setOptions(UserAddOptions.newBuilder().setNoPassword(true))),
                    InternalRaftRequest.newBuilder()
                            .setAuthUserGrantRole(AuthUserGrantRoleRequest.newBuilder()
                                    .setUser("root")
                                    .setRole("root")),
                    InternalRaftRequest.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()))) {
                cluster.leader().engine().proposer().propose(change, Callback.noop());
                cluster.runUntilIdle();
            }

            var response = new RecordingCallback<ChangeReleaseResponse>();
            node.asCaller(new Caller.User("root")).changeRelease(request.build(), response);
            cluster.advanceTime(200);
            assertThat(response.values.getFirst().getWarningsList())
                    .singleElement()
                    .asString()
                    .contains("only with a valid token");
        }
    }

    @Test
    void v2KeysBlockUpgradeAndLearnersBlockDowngrade() throws Exception {
        try (var cluster = started("3.3", ONE_MEMBER)) {
            proposeV2(cluster.leader(), v2Put());
            cluster.runUntilIdle();
            assertThat(call(cluster, request(cluster, "3.6")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .startsWith("the v2 store has keys");
            assertThat(call(cluster, request(cluster, "3.5")).getWarningsList())
                    .singleElement()
                    .asString()
                    .contains("--enable-v2");

            var learner = new Member(7, List.of("http://d:2380"), "", List.of(), true);
            cluster.leader().engine().proposer().reconfigure(id -> Members.add(id, learner), Callback.noop());
            cluster.runUntilIdle();
            assertThat(call(cluster, request(cluster, "3.3")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .startsWith("release 3.3 allows no learner");
            assertThat(version(cluster.leader())).isEqualTo(version("3.5"));
        }
    }

    @Test
    void v2WriteCommittedBeforeUpgradeEntryAbortsUpgrade() throws Exception {
        try (var cluster = started("3.5", ONE_MEMBER)) {
            var member = cluster.leader();
            member.stalledStages.add(Engine.Stage.BOLT);
            var write = proposeV2(member, v2Put());
            proposeChange(member, "3.6");
            cluster.runUntilIdle();
            assertThat(write.values).singleElement().isInstanceOf(V2Outcome.Success.class);
            restart(cluster, member);
            assertThat(version(member)).isEqualTo(version("3.5"));
            assertThat(member.engine().machine().v2().hasUserKeys()).isTrue();
        }
    }

    @Test
    void v2WriteAfterUpgradeEntryFailsAndDoesNotPreventRestart() throws Exception {
        try (var cluster = started("3.5", ONE_MEMBER)) {
            var member = cluster.leader();
            member.stalledStages.add(Engine.Stage.BOLT);
            proposeChange(member, "3.6");
            var write = proposeV2(member, v2Put());
            cluster.runUntilIdle();
            assertThat(write.values).singleElement().isInstanceOf(V2Outcome.Refused.class);
            member.engine().machine().backend().commit();
            restart(cluster, member);
            assertThat(version(member)).isEqualTo(version("3.6"));

            member.stalledStages.add(Engine.Stage.BOLT);
            member.engine().proposer().proposeV2Internal(id -> v2Put().setID(id).build());
            cluster.runUntilIdle();
            assertThat(member.state().readyVersion())
                    .as("etcd would crash at the entry")
                    .isNull();
            restart(cluster, member);
            assertThat(member.engine().machine().v2().hasUserKeys()).isFalse();
            assertThat(member.state().readyVersion()).isEqualTo(version("3.6"));
        }
    }

    @Test
    void concurrentMemberAddAbortsReleaseChange() throws Exception {
        try (var cluster = started("3.5", THREE_MEMBERS)) {
            var leader = cluster.leader();
            var added = Member.of(7, List.of("http://d:2380"), "");
            leader.engine().proposer().reconfigure(id -> Members.add(id, added), Callback.noop());
            proposeChange(leader, "3.7");
            cluster.advanceTime(200);
            assertThat(leader.state().membership().members()).hasSize(4);
            assertThat(version(leader)).isEqualTo(version("3.5"));
            assertThat(pendingReasons(call(cluster, request(cluster, "3.7")))).containsExactly("does not respond");
            assertThat(version(leader)).isEqualTo(version("3.5"));
        }
    }

    @Test
    void v2IndexesAgreeAfterADowngradeFrom36() throws Exception {
        try (var cluster = started("3.6", THREE_MEMBERS)) {
            restart(cluster, cluster.follower());
            changeRelease(cluster, "3.3");
            var indexes = new ArrayList<Long>();
            for (var member : cluster.members.values()) {
                var read = member.engine().machine().v2().read(V2Store.KEYS_PREFIX, V2Store.Depth.TREE, 0);
                indexes.add(((V2Outcome.Listed) read).index());
            }
            assertThat(indexes).containsOnly(indexes.getFirst());
        }
    }

    @Test
    void aMemberThatMissedTheUpgradeNeitherUndoesItNorProposesAV2Entry() throws Exception {
        try (var cluster = started("3.4", THREE_MEMBERS)) {
            var lagging = cluster.follower();
            lagging.stalledStages.add(Engine.Stage.APPLY);
            call(cluster, request(cluster, "3.5"));
            cluster.advanceTime(9_000);
            assertThat(lagging.state().release()).isEqualTo(Releases.byName("3.4"));
            assertThat(version(cluster.leader())).isEqualTo(version("3.5"));
            assertThat(pendingReasons(call(cluster, request(cluster, "3.5")))).containsExactly("is saving a snapshot");

            lagging.kill();
            lagging.stalledStages.clear();
            proposeChange(cluster.leader(), "3.7");
            cluster.advanceTime(6_000);
            var proposed = new ArrayList<byte[]>();
            cluster.messageFilter = messages -> {
                for (var message : messages) {
                    if (message instanceof Message.Propose propose) {
                        propose.payloads().forEach(payload -> proposed.add(payload.data()));
                    }
                }
                return messages;
            };
            lagging.start();
            cluster.awaitReady();
            assertThat(proposed).isNotEmpty().allSatisfy(data -> {
                assertThat(EntryPayload.decode(data)).isInstanceOf(EntryPayload.V3.class);
            });
        }
    }

    @Test
    void leaderDelaysLogTruncationForBrieflyLaggingFollower() throws Exception {
        try (var cluster = started("3.3", THREE_MEMBERS)) {
            var lagging = cluster.follower();
            cluster.partition(lagging);
            proposeChange(cluster.leader(), "3.7");
            cluster.advanceTime(500);
            assertThat(cluster.leader().state().readyVersion()).isNull();
            cluster.heal();
            cluster.advanceTime(500);
            assertThat(lagging.state().readyVersion()).isEqualTo(version("3.7"));
            assertThat(cluster.leader().state().readyVersion()).isEqualTo(version("3.7"));
            assertThat(cluster.snapshotsDelivered).isZero();
        }
    }

    @Test
    void requiredSnapshotIsRetriedAfterDiskFull() throws Exception {
        try (var cluster = started("3.7", ONE_MEMBER)) {
            var member = cluster.leader();
            member.stalledStages.add(Engine.Stage.BOLT);
            call(cluster, request(cluster, "3.3"));
            member.disk.limitCapacity(member.disk.usedBytes());
            member.stalledStages.clear();
            cluster.advanceTime(1_000);
            assertThat(call(cluster, request(cluster, "3.3")).getComplete()).isFalse();
            member.disk.limitCapacity(Long.MAX_VALUE);
            cluster.advanceTime(6_000);
            assertThat(call(cluster, request(cluster, "3.3")).getComplete()).isTrue();
        }
    }

    @Test
    void leaseCheckpointIsDroppedByRoundTripThrough33() throws Exception {
        try (var cluster = started("3.6", ONE_MEMBER)) {
            var member = cluster.leader();
            member.propose(InternalRaftRequest.newBuilder()
                    .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(1).setTTL(1_000)));
            member.propose(InternalRaftRequest.newBuilder()
                    .setLeaseCheckpoint(LeaseCheckpointRequest.newBuilder()
                            .addCheckpoints(
                                    LeaseCheckpoint.newBuilder().setID(1).setRemainingTTL(20))));
            cluster.runUntilIdle();
            changeRelease(cluster, "3.3");
            changeRelease(cluster, "3.6");
            restart(cluster, member);
            assertThat(member.engine()
                            .machine()
                            .lessor()
                            .timeToLive(1, cluster.time.nanos())
                            .remainingSeconds())
                    .isGreaterThan(900);
        }
    }

    @Test
    void anUpgradeFollowsEtcdMembersThroughEachMinorVersion() throws Exception {
        try (var cluster = started("3.4", THREE_MEMBERS)) {
            long etcdMemberId = cluster.follower().id();
            var request = request(cluster, "3.7");
            for (var releases : List.of("3.4 3.5", "3.5 3.6", "3.6 3.7")) {
                var running = releases.substring(0, 3);
                var next = releases.substring(4);
                cluster.releaseOverrides.put(etcdMemberId, running + ".9");
                assertThat(pendingReasons(call(cluster, request)))
                        .containsExactly("must be restarted with etcd " + next + " or with Cetera");
                assertThat(version(cluster.leader())).isEqualTo(version(running));
                cluster.releaseOverrides.put(etcdMemberId, next + ".9");
                assertThat(call(cluster, request).getStep()).isEqualTo("set the cluster version to " + next);
            }
            assertThat(call(cluster, request).getComplete()).isTrue();
        }
    }

    @Test
    void etcdMemberBlocksDowngradeThatEtcdDoesNotSupport() throws Exception {
        try (var cluster = started("3.6", THREE_MEMBERS)) {
            long etcdMemberId = cluster.follower().id();
            cluster.releaseOverrides.put(etcdMemberId, "3.6.18");
            assertThat(call(cluster, request(cluster, "3.4")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .contains("runs etcd 3.6.18", "replace it by Cetera first");

            var request = request(cluster, "3.5");
            assertThat(call(cluster, request).getStep()).isEqualTo("enable etcd's downgrade to 3.5");
            cluster.advanceTime(5_000);
            assertThat(pendingReasons(call(cluster, request))).containsExactly("must be restarted with etcd 3.5");
            cluster.releaseOverrides.put(etcdMemberId, "3.5.37");
            assertThat(call(cluster, request).getStep()).isEqualTo("cancel the downgrade that is enabled");
            assertThat(call(cluster, request).getComplete()).isTrue();
            assertThat(call(cluster, request(cluster, "3.4")).getObstaclesList())
                    .hasSize(1);
        }
    }

    @Test
    void autoUpgradeRisesToLowestReleaseOnceAllMembersSetIt() throws Exception {
        try (var cluster = started("3.4", THREE_MEMBERS);
                var log = new LogLines("etcdserver")) {
            restartWithAutoUpgrade(cluster, cluster.member("a"), "latest");
            restartWithAutoUpgrade(cluster, cluster.member("b"), "3.6");
            assertThat(versions(cluster)).containsExactly("3.4/3.7", "3.4/3.6", "3.4/3.4");
            assertThat(cluster.member("a").state().versions().server())
                    .as("what an etcd leader sees")
                    .startsWith("3.4.");
            assertThat(log.lines)
                    .contains("the cluster version stays at 3.4: member c has no higher --auto-upgrade-release");

            cluster.reportsVersion = member -> !member.name.equals("b");
            restartWithAutoUpgrade(cluster, cluster.member("c"), "latest");
            assertThat(version(cluster.leader())).isEqualTo(version("3.4"));
            cluster.reportsVersion = _ -> true;
            cluster.advanceTime(5_000);
            assertThat(versions(cluster)).containsExactly("3.6/3.7", "3.6/3.6", "3.6/3.7");
        }
    }

    @Test
    void anAutomaticUpgradeWaitsForAnEtcdMember() throws Exception {
        try (var cluster = started("3.6", THREE_MEMBERS)) {
            long etcdMemberId = cluster.member("c").id();
            cluster.releaseOverrides.put(etcdMemberId, "3.6.18");
            restartWithAutoUpgrade(cluster, cluster.member("a"), "latest");
            restartWithAutoUpgrade(cluster, cluster.member("b"), "latest");
            assertThat(version(cluster.leader())).isEqualTo(version("3.6"));
            cluster.releaseOverrides.put(etcdMemberId, "3.7.5");
            cluster.advanceTime(5_000);
            assertThat(versions(cluster)).containsOnly("3.7/3.7");
        }
    }

    @Test
    void anAutomaticUpgradeKeepsV2KeysAndWarnsOnce() throws Exception {
        try (var cluster = started("3.5", ONE_MEMBER);
                var log = new LogLines("etcdserver")) {
            var member = cluster.leader();
            proposeV2(member, v2Put());
            cluster.advanceTime(200);
            restartWithAutoUpgrade(cluster, member, "latest");
            assertThat(version(member)).isEqualTo(version("3.5"));
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("the cluster version stays at 3.5: the v2 store has keys"))
                    .hasSize(1);

            proposeV2(member, V2Store.request(0, "DELETE").setPath(V2Store.KEYS_PREFIX + "/key"));
            cluster.advanceTime(5_000);
            assertThat(version(member)).isEqualTo(version("3.7"));
        }
    }

    @Test
    void memberWithoutAutoUpgradeLogsUpgradeHintOnce() throws Exception {
        try (var log = new LogLines("etcdserver")) {
            for (var release : List.of("3.6", "3.7")) {
                try (var cluster = started(release, ONE_MEMBER)) {
                    cluster.advanceTime(20_000);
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
    void autoUpgradeReleaseBlocksDowngradeBelowIt() throws Exception {
        try (var cluster = started("3.7", THREE_MEMBERS)) {
            restartWithAutoUpgrade(cluster, cluster.member("b"), "3.6");
            assertThat(call(cluster, request(cluster, "3.5")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .startsWith("member b has --auto-upgrade-release=3.6");
            changeRelease(cluster, "3.6");
        }
    }

    @Test
    void aDowngradeDoesNotOpenAPortThatOnlyACaFileProtects() throws Exception {
        try (var cluster = started("3.5", THREE_MEMBERS)) {
            var member = cluster.member("b");
            member.configure("listen-client-urls", "https://127.0.0.1:1");
            member.configure("trusted-ca-file", "ca.pem");
            restart(cluster, member);
            cluster.advanceTime(9_000);
            changeRelease(cluster, "3.4");

            assertThat(call(cluster, request(cluster, "3.3")).getObstaclesList())
                    .singleElement()
                    .asString()
                    .startsWith("member b requires certificates by --trusted-ca-file alone")
                    .endsWith("restart it with --client-cert-auth");
            cluster.advanceTime(9_000);
            assertThat(versions(cluster)).containsOnly("3.4/3.4");

            member.configure("client-cert-auth", "true");
            restart(cluster, member);
            cluster.advanceTime(9_000);
            changeRelease(cluster, "3.3");
        }
    }

    @Test
    void cancellingADowngradeRestoresTheVersionUnderAnotherLeader() throws Exception {
        try (var cluster = started("3.7", THREE_MEMBERS)) {
            downgrade(cluster, DowngradeAction.ENABLE, "3.6");
            var leader = cluster.leader();
            cluster.partition(leader);
            cluster.advanceTime(5_000);
            cluster.heal();
            cluster.advanceTime(5_000);
            assertThat(cluster.leader()).isNotSameAs(leader);
            assertThat(versions(cluster)).containsOnly("3.6/3.7");

            downgrade(cluster, DowngradeAction.CANCEL, "");
            assertThat(versions(cluster)).containsOnly("3.7/3.7");
            changeRelease(cluster, "3.6");
            cluster.advanceTime(9_000);
            assertThat(versions(cluster)).containsOnly("3.6/3.6");
        }
    }

    @Test
    void cancellingADowngradeKeepsTheLowerVersionOnceAMemberHasRestarted() throws Exception {
        try (var cluster = started("3.7", THREE_MEMBERS)) {
            downgrade(cluster, DowngradeAction.ENABLE, "3.6");
            restart(cluster, cluster.member("b"));
            assertThat(versions(cluster)).containsExactly("3.6/3.7", "3.6/3.6", "3.6/3.7");
            downgrade(cluster, DowngradeAction.CANCEL, "");
            assertThat(versions(cluster)).containsOnly("3.6/3.6");
        }
    }

    @Test
    void downgradeSurvivesRestartWithAutoUpgradeUntilCanceled() throws Exception {
        try (var cluster = started("3.7", ONE_MEMBER)) {
            downgrade(cluster, DowngradeAction.ENABLE, "3.6");
            restartWithAutoUpgrade(cluster, cluster.leader(), "3.7");
            assertThat(versions(cluster)).containsOnly("3.6/3.7");
            downgrade(cluster, DowngradeAction.CANCEL, "");
            assertThat(versions(cluster)).containsOnly("3.7/3.7");
        }
    }

    @Test
    void releaseChangeCompletesEnabledEtcdDowngrade() throws Exception {
        try (var cluster = started("3.7", THREE_MEMBERS)) {
            downgrade(cluster, DowngradeAction.ENABLE, "3.6");
            var request = request(cluster, "3.6").setDowngrade(true);
            assertThat(call(cluster, request).getStep()).isEqualTo("cancel the downgrade that is enabled");
            assertThat(call(cluster, request).getComplete()).isTrue();
            cluster.advanceTime(9_000);
            assertThat(versions(cluster)).containsOnly("3.6/3.6");
        }
    }
}
