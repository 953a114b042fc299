package dev.cetera.node.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DowngradeRequest;
import dev.cetera.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.cetera.api.etcdserverpb.DowngradeResponse;
import dev.cetera.apply.StoredCluster;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.cluster.Members;
import dev.cetera.config.Clustering;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Callback;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.node.request.LocalNode;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.version.Version;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The release that members present, and what they store and propose at each cluster version.
class ReleaseInClusterTest {
    private static final String THREE_MEMBERS = "a=http://a:2380,b=http://b:2380,c=http://c:2380";

    private static void setInitialRelease(InMemoryCluster.TestMember member, String release) {
        member.config = member.config.withSettings(member.config.settings().with("initial-cluster-release", release));
    }

    private static InMemoryCluster started(String... releases) throws Exception {
        var cluster = new InMemoryCluster(
                List.of("a", "b", "c").subList(0, releases.length).toArray(String[]::new));
        cluster.reportsOwnVersions = true;
        int index = 0;
        for (var member : cluster.members.values()) {
            member.config = SteppedEngine.Settings.DEFAULTS
                    .withInitialCluster(member.config.initialCluster())
                    .withSnapshotCount(100)
                    .config(member.name, member.peerUrl);
            setInitialRelease(member, releases[index++]);
            member.start();
        }
        cluster.awaitReady();
        cluster.advanceTime(1_000);
        return cluster;
    }

    private static void assertPresents(InMemoryCluster cluster, String release) {
        for (var member : cluster.members.values()) {
            assertThat(member.state().release()).as(member.name).hasToString(release);
            assertThat(member.state().membership().version())
                    .isEqualTo(member.state().release().withoutPatch());
        }
    }

    private static RecordingCallback<DowngradeResponse> downgrade(
            InMemoryCluster cluster, DowngradeAction action, String version) throws Exception {
        var member = cluster.leader();
        var response = new RecordingCallback<DowngradeResponse>();
        new LocalNode(member.engine(), new BlockingExecutor(Runnable::run, member.fatalErrors::add))
                .downgrade(
                        DowngradeRequest.newBuilder()
                                .setAction(action)
                                .setVersion(version)
                                .build(),
                        response);
        cluster.advanceTime(200);
        return response;
    }

    /// Changes the backend of a stopped member.
    private static void editBackend(InMemoryCluster.TestMember member, Consumer<Backend> change) throws IOException {
        try (var backend = Backend.open(member.disk, member.config.backendFile())) {
            change.accept(backend);
            backend.consistentIndex(backend.consistentIndex());
            backend.commit();
        }
    }

    private static void putMemberRow(Backend backend, Member member) {
        backend.put(
                Bucket.MEMBERS,
                MemberId.text(member.id()).getBytes(UTF_8),
                member.json().getBytes(UTF_8));
    }

    @ParameterizedTest
    @CsvSource({
        "3.3,3.3.27,false,",
        "3.4,3.4.45,false,",
        "3.5,3.5.37,true,",
        "3.6,3.6.18,true,3.6.0",
        "latest,3.7.5,true,3.7.0"
    })
    void aNewClusterHasTheRequestedReleaseAndKeepsItWithoutTheFlag(
            String flag, String release, boolean hasTerm, String storageVersion) throws Exception {
        try (var cluster = started(flag, flag, flag)) {
            assertPresents(cluster, release);
            for (var member : cluster.members.values()) {
                member.kill();
                setInitialRelease(member, release.startsWith("3.3") ? "latest" : "3.3");
                member.start();
                assertThat(member.state().release()).hasToString(release);
            }
            cluster.awaitReady();
            cluster.advanceTime(10_000);
            assertPresents(cluster, release);

            var backend = cluster.leader().engine().machine().backend();
            backend.commit();
            try (var file = backend.snapshot()) {
                assertThat(new StoredCluster(file).storageVersion())
                        .isEqualTo(storageVersion == null ? null : Version.parse(storageVersion));
                assertThat(file.get(Bucket.META, MetaKey.TERM.bytes()) != null).isEqualTo(hasTerm);
            }
        }
    }

    @Test
    void initialMembersAgreeOnTheLowestReleaseAndItNeverRises() throws Exception {
        try (var cluster = started("3.7", "3.5", "3.6")) {
            cluster.advanceTime(20_000);
            assertPresents(cluster, "3.5.37");
        }
    }

    @Test
    void aJoiningMemberPresentsTheClustersReleaseEvenIfItRestartsBeforeItHasAnyEntry() throws Exception {
        try (var cluster = started("3.6", "3.6", "3.6")) {
            var member = Member.of(77, List.of("http://d:2380"), "");
            cluster.leader().engine().proposer().reconfigure(id -> Members.add(id, member), Callback.noop());
            cluster.advanceTime(200);
            var joiner = cluster.add("d", THREE_MEMBERS + ",d=http://d:2380");
            joiner.config = joiner.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
            joiner.start();
            joiner.kill();
            joiner.start();
            assertThat(joiner.state().release()).hasToString("3.6.18");
            cluster.awaitReady();
            assertPresents(cluster, "3.6.18");
        }
    }

    @Test
    void aDowngradeLowersTheReleaseTakesASnapshotAndEndsWhenAllMembersHaveRestarted() throws Exception {
        try (var cluster = started("3.7", "3.7", "3.7")) {
            assertThat(downgrade(cluster, DowngradeAction.VALIDATE, "three").refusals)
                    .containsExactly(Refusal.WRONG_DOWNGRADE_VERSION_FORMAT);
            assertThat(downgrade(cluster, DowngradeAction.ENABLE, "3.5").refusals)
                    .containsExactly(Refusal.INVALID_DOWNGRADE_TARGET);
            assertThat(downgrade(cluster, DowngradeAction.VALIDATE, "3.6.2")
                            .values
                            .getFirst()
                            .getVersion())
                    .isEqualTo("3.7");
            assertPresents(cluster, "3.7.5");

            for (var release : List.of("3.6.18", "3.5.37")) {
                long appliedIndex = cluster.leader().state().appliedIndex();
                var previousRelease = cluster.leader().state().release();
                assertThat(downgrade(cluster, DowngradeAction.ENABLE, release).values)
                        .hasSize(1);
                cluster.advanceTime(15_000);
                assertPresents(cluster, release);
                for (var member : cluster.members.values()) {
                    assertThat(member.state().membership().downgradeTarget()).isNotNull();
                    assertThat(member.state().reportedRelease()).isEqualTo(previousRelease);
                    assertThat(member.state().firstIndex())
                            .as("entries of the higher version are gone")
                            .isGreaterThan(appliedIndex);
                    member.kill();
                    member.start();
                    assertThat(member.state().appliedIndex())
                            .as("index of the snapshot")
                            .isGreaterThan(appliedIndex);
                    assertThat(member.state().reportedRelease()).hasToString(release);
                }
                cluster.awaitReady();
                cluster.advanceTime(10_000);
                assertThat(cluster.leader().state().membership().downgradeTarget())
                        .isNull();
                assertPresents(cluster, release);
            }
            assertThat(downgrade(cluster, DowngradeAction.ENABLE, "3.4").refusals)
                    .containsExactly(Refusal.DOWNGRADE_NEEDS_NEWER_CLUSTER);
        }
    }

    @Test
    void aDowngradeWaitsForAMemberThatIsDownAndSurvivesRestarts() throws Exception {
        try (var cluster = started("3.6", "3.6", "3.6")) {
            var stoppedFollower = cluster.follower();
            stoppedFollower.stop();
            downgrade(cluster, DowngradeAction.ENABLE, "3.5");
            var other = cluster.follower();
            other.stop();
            other.start();
            cluster.advanceTime(10_000);
            assertThat(other.state().membership().downgradeTarget()).hasToString("3.5.0");
            assertThat(other.state().release()).hasToString("3.6.18");
            assertThat(downgrade(cluster, DowngradeAction.ENABLE, "3.5").refusals)
                    .containsExactly(Refusal.DOWNGRADE_IN_PROGRESS);

            downgrade(cluster, DowngradeAction.CANCEL, "");
            stoppedFollower.start();
            cluster.advanceTime(10_000);
            assertPresents(cluster, "3.6.18");
        }
    }

    @Test
    void cancellingWithoutADowngradeSucceedsAtTheProvisionalVersionOf36() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.release = "3.6.18";
            for (var name : List.of("a", "b")) {
                cluster.member(name).configure("initial-cluster-release", "3.6");
                cluster.member(name).start();
            }
            cluster.awaitReady();

            assertThat(downgrade(cluster, DowngradeAction.CANCEL, "").values)
                    .extracting(DowngradeResponse::getVersion)
                    .containsExactly("3.0");
        }
    }

    @Test
    void aSnapshotForAnotherMemberDescribesExactlyItsBackend() throws Exception {
        try (var cluster = started("3.7", "3.7", "3.7")) {
            var leader = cluster.leader();
            var lagging = cluster.follower();
            cluster.partition(lagging);
            for (int i = 0; i < 300; i++) {
                leader.put("k", "v" + i);
                cluster.runUntilIdle();
            }
            var indexes = new ArrayList<Long>();
            cluster.snapshotInterceptor =
                    snapshot -> indexes.add(snapshot.message().snapshot().meta().index());
            // The applier creates the message, and goes on before the committer opens the backend.
            leader.stalledStages.add(Engine.Stage.BOLT);
            cluster.heal();
            cluster.advanceTime(500);
            leader.put("k", "later");
            cluster.runUntilIdle();
            leader.stalledStages.clear();
            cluster.runUntilIdle();
            assertThat(indexes).containsExactly(leader.state().appliedIndex());
        }
    }

    @Test
    void upTo35ASnapshotIsNotSentWithABackendThatHasOtherMembers() throws Exception {
        try (var cluster = started("3.5", "3.5", "3.5")) {
            var leader = cluster.leader();
            cluster.partition(cluster.follower());
            for (int i = 0; i < 300; i++) {
                leader.put("k", "v" + i);
                cluster.runUntilIdle();
            }
            var learners = new ArrayList<List<Long>>();
            cluster.snapshotInterceptor = snapshot ->
                    learners.add(snapshot.message().snapshot().meta().conf().learners());
            leader.stalledStages.add(Engine.Stage.BOLT);
            cluster.heal();
            cluster.advanceTime(500);
            var learner = new Member(9, List.of("http://z:2380"), "", List.of(), true);
            leader.engine()
                    .proposer()
                    .reconfigure(id -> Members.add(id, learner), new SteppedEngine.RecordingCallback<>());
            cluster.runUntilIdle();
            leader.stalledStages.clear();
            cluster.advanceTime(3_000);
            assertThat(learners).containsExactly(List.of(9L));
        }
    }

    @Test
    void aStaleMemberRowIsRemovedUpTo35() throws Exception {
        try (var cluster = started("3.5")) {
            var member = cluster.leader();
            member.stop();
            editBackend(member, backend -> putMemberRow(backend, Member.of(9, List.of("http://z:2380"), "zombie")));
            member.start();
            cluster.awaitReady();
            assertThat(member.engine().machine().backend().get(Bucket.MEMBERS, "9".getBytes(UTF_8)))
                    .isNull();
        }
    }

    @Test
    void staleMemberRowFailsStartupFrom36On() throws Exception {
        try (var cluster = started("3.6")) {
            var member = cluster.leader();
            member.stop();
            editBackend(member, backend -> putMemberRow(backend, Member.of(9, List.of("http://z:2380"), "zombie")));
            assertThatThrownBy(member::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("member 9 is in the backend but not in the raft configuration");
            editBackend(member, backend -> backend.delete(Bucket.MEMBERS, "9".getBytes(UTF_8)));
            member.start();
            cluster.awaitReady();
        }
    }

    @Test
    void aVoterThatTheBackendMarksAsLearnerIsRepaired() throws Exception {
        try (var cluster = started("3.6")) {
            var member = cluster.leader();
            var self = member.state().membership().members().getFirst();
            member.stop();
            editBackend(
                    member,
                    backend -> putMemberRow(
                            backend, new Member(self.id(), self.peerUrls(), self.name(), self.clientUrls(), true)));
            member.start();
            cluster.awaitReady();
            assertThat(member.engine()
                            .machine()
                            .backend()
                            .get(Bucket.MEMBERS, MemberId.text(self.id()).getBytes(UTF_8)))
                    .asString(UTF_8)
                    .isEqualTo(self.json());
        }
    }

    @Test
    void aBackendOfANewerStorageVersionIsRefused() throws Exception {
        try (var cluster = started("3.7")) {
            var member = cluster.leader();
            member.stop();
            editBackend(
                    member,
                    backend -> backend.put(Bucket.META, MetaKey.STORAGE_VERSION.bytes(), "3.8.0".getBytes(UTF_8)));
            assertThatThrownBy(member::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("storage version 3.8.0");
        }
    }

    @Test
    void forceNewClusterWorksOnTheBackendsMembership() throws Exception {
        try (var cluster = started("3.7", "3.7", "3.7")) {
            var member = cluster.leader();
            member.put("key", "value");
            cluster.runUntilIdle();
            for (var other : cluster.members.values()) {
                other.stop();
            }
            var normalConfig = member.config;
            member.config = normalConfig.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            for (int start = 0; start < 2; start++) {
                member.start();
                cluster.awaitReady();
                assertThat(member.state().membership().ids()).containsExactly(member.id());
                assertThat(member.get("key")).isEqualTo("value");
                member.stop();
                member.config = normalConfig;
            }
        }
    }
}
