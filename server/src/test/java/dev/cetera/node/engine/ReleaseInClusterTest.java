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
import dev.cetera.node.engine.SteppedEngine.Kept;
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
    private static final String THREE = "a=http://a:2380,b=http://b:2380,c=http://c:2380";

    private static void initialRelease(InMemoryCluster.One one, String release) {
        one.config = one.config.withSettings(one.config.settings().with("initial-cluster-release", release));
    }

    private static InMemoryCluster started(String... releases) throws Exception {
        var cluster = new InMemoryCluster(
                List.of("a", "b", "c").subList(0, releases.length).toArray(String[]::new));
        cluster.reportsTruly = true;
        int next = 0;
        for (var one : cluster.all.values()) {
            one.config = SteppedEngine.Settings.DEFAULTS
                    .withInitialCluster(one.config.initialCluster())
                    .withSnapshotCount(100)
                    .config(one.name, one.peerUrl);
            initialRelease(one, releases[next++]);
            one.start();
        }
        cluster.untilLed();
        cluster.pass(1_000);
        return cluster;
    }

    private static void assertPresents(InMemoryCluster cluster, String release) {
        for (var one : cluster.all.values()) {
            assertThat(one.state().release()).as(one.name).hasToString(release);
            assertThat(one.state().membership().version())
                    .isEqualTo(one.state().release().withoutPatch());
        }
    }

    private static Kept<DowngradeResponse> downgrade(InMemoryCluster cluster, DowngradeAction action, String version)
            throws Exception {
        var one = cluster.leader();
        var response = new Kept<DowngradeResponse>();
        new LocalNode(one.engine(), new BlockingExecutor(Runnable::run, one.fatal::add))
                .downgrade(
                        DowngradeRequest.newBuilder()
                                .setAction(action)
                                .setVersion(version)
                                .build(),
                        response);
        cluster.pass(200);
        return response;
    }

    /// Changes the backend of a stopped member.
    private static void edit(InMemoryCluster.One one, Consumer<Backend> change) throws IOException {
        try (var backend = Backend.open(one.disk, one.config.backendFile())) {
            change.accept(backend);
            backend.consistentIndex(backend.consistentIndex());
            backend.commit();
        }
    }

    private static void putRow(Backend backend, Member member) {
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
            String flag, String release, boolean hasTerm, String storage) throws Exception {
        try (var cluster = started(flag, flag, flag)) {
            assertPresents(cluster, release);
            for (var one : cluster.all.values()) {
                one.kill();
                initialRelease(one, release.startsWith("3.3") ? "latest" : "3.3");
                one.start();
                assertThat(one.state().release()).hasToString(release);
            }
            cluster.untilLed();
            cluster.pass(10_000);
            assertPresents(cluster, release);

            var backend = cluster.leader().engine().machine().backend();
            backend.commit();
            try (var file = backend.snapshot()) {
                assertThat(new StoredCluster(file).storageVersion())
                        .isEqualTo(storage == null ? null : Version.parse(storage));
                assertThat(file.get(Bucket.META, MetaKey.TERM.bytes()) != null).isEqualTo(hasTerm);
            }
        }
    }

    @Test
    void initialMembersAgreeOnTheLowestReleaseAndItNeverRises() throws Exception {
        try (var cluster = started("3.7", "3.5", "3.6")) {
            cluster.pass(20_000);
            assertPresents(cluster, "3.5.37");
        }
    }

    @Test
    void aJoiningMemberPresentsTheClustersReleaseEvenIfItRestartsBeforeItHasAnyEntry() throws Exception {
        try (var cluster = started("3.6", "3.6", "3.6")) {
            var member = Member.of(77, List.of("http://d:2380"), "");
            cluster.leader().engine().proposer().reconfigure(id -> Members.add(id, member), Callback.ignoring());
            cluster.pass(200);
            var joins = cluster.add("d", THREE + ",d=http://d:2380");
            joins.config = joins.config.withClustering(Clustering.DEFAULTS.withBeginning(Clustering.Beginning.JOIN));
            joins.start();
            joins.kill();
            joins.start();
            assertThat(joins.state().release()).hasToString("3.6.18");
            cluster.untilLed();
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
                long before = cluster.leader().state().appliedIndex();
                var earlier = cluster.leader().state().release();
                assertThat(downgrade(cluster, DowngradeAction.ENABLE, release).values)
                        .hasSize(1);
                cluster.pass(15_000);
                assertPresents(cluster, release);
                for (var one : cluster.all.values()) {
                    assertThat(one.state().membership().downgradeTarget()).isNotNull();
                    assertThat(one.state().reportedRelease()).isEqualTo(earlier);
                    assertThat(one.state().firstIndex())
                            .as("entries of the higher version are gone")
                            .isGreaterThan(before);
                    one.kill();
                    one.start();
                    assertThat(one.state().appliedIndex())
                            .as("index of the snapshot")
                            .isGreaterThan(before);
                    assertThat(one.state().reportedRelease()).hasToString(release);
                }
                cluster.untilLed();
                cluster.pass(10_000);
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
            var down = cluster.follower();
            down.stop();
            downgrade(cluster, DowngradeAction.ENABLE, "3.5");
            var other = cluster.follower();
            other.stop();
            other.start();
            cluster.pass(10_000);
            assertThat(other.state().membership().downgradeTarget()).hasToString("3.5.0");
            assertThat(other.state().release()).hasToString("3.6.18");
            assertThat(downgrade(cluster, DowngradeAction.ENABLE, "3.5").refusals)
                    .containsExactly(Refusal.DOWNGRADE_IN_PROGRESS);

            downgrade(cluster, DowngradeAction.CANCEL, "");
            down.start();
            cluster.pass(10_000);
            assertPresents(cluster, "3.6.18");
        }
    }

    @Test
    void cancellingWithoutADowngradeSucceedsAtTheProvisionalVersionOf36() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c")) {
            cluster.release = "3.6.18";
            for (var name : List.of("a", "b")) {
                cluster.one(name).configure("initial-cluster-release", "3.6");
                cluster.one(name).start();
            }
            cluster.untilLed();

            assertThat(downgrade(cluster, DowngradeAction.CANCEL, "").values)
                    .extracting(DowngradeResponse::getVersion)
                    .containsExactly("3.0");
        }
    }

    @Test
    void aSnapshotForAnotherMemberDescribesExactlyItsBackend() throws Exception {
        try (var cluster = started("3.7", "3.7", "3.7")) {
            var leader = cluster.leader();
            var behind = cluster.follower();
            cluster.cutOff(behind);
            for (int i = 0; i < 300; i++) {
                leader.put("k", "v" + i);
                cluster.settle();
            }
            var indexes = new ArrayList<Long>();
            cluster.intercept =
                    snapshot -> indexes.add(snapshot.message().snapshot().meta().index());
            // The applier creates the message, and goes on before the committer opens the backend.
            leader.stuck.add(Engine.Stage.BOLT);
            cluster.heal();
            cluster.pass(500);
            leader.put("k", "later");
            cluster.settle();
            leader.stuck.clear();
            cluster.settle();
            assertThat(indexes).containsExactly(leader.state().appliedIndex());
        }
    }

    @Test
    void upTo35ASnapshotIsNotSentWithABackendThatHasOtherMembers() throws Exception {
        try (var cluster = started("3.5", "3.5", "3.5")) {
            var leader = cluster.leader();
            cluster.cutOff(cluster.follower());
            for (int i = 0; i < 300; i++) {
                leader.put("k", "v" + i);
                cluster.settle();
            }
            var learners = new ArrayList<List<Long>>();
            cluster.intercept = snapshot ->
                    learners.add(snapshot.message().snapshot().meta().conf().learners());
            leader.stuck.add(Engine.Stage.BOLT);
            cluster.heal();
            cluster.pass(500);
            var learner = new Member(9, List.of("http://z:2380"), "", List.of(), true);
            leader.engine().proposer().reconfigure(id -> Members.add(id, learner), new SteppedEngine.Kept<>());
            cluster.settle();
            leader.stuck.clear();
            cluster.pass(3_000);
            assertThat(learners).containsExactly(List.of(9L));
        }
    }

    @Test
    void aStaleMemberRowIsRemovedUpTo35() throws Exception {
        try (var cluster = started("3.5")) {
            var one = cluster.leader();
            one.stop();
            edit(one, backend -> putRow(backend, Member.of(9, List.of("http://z:2380"), "zombie")));
            one.start();
            cluster.untilLed();
            assertThat(one.engine().machine().backend().get(Bucket.MEMBERS, "9".getBytes(UTF_8)))
                    .isNull();
        }
    }

    @Test
    void aStaleMemberRowIsRefusedFrom36On() throws Exception {
        try (var cluster = started("3.6")) {
            var one = cluster.leader();
            one.stop();
            edit(one, backend -> putRow(backend, Member.of(9, List.of("http://z:2380"), "zombie")));
            assertThatThrownBy(one::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("member 9 is in the backend but not in the raft configuration");
            edit(one, backend -> backend.delete(Bucket.MEMBERS, "9".getBytes(UTF_8)));
            one.start();
            cluster.untilLed();
        }
    }

    @Test
    void aVoterThatTheBackendMarksAsLearnerIsRepaired() throws Exception {
        try (var cluster = started("3.6")) {
            var one = cluster.leader();
            var self = one.state().membership().members().getFirst();
            one.stop();
            edit(
                    one,
                    backend -> putRow(
                            backend, new Member(self.id(), self.peerUrls(), self.name(), self.clientUrls(), true)));
            one.start();
            cluster.untilLed();
            assertThat(one.engine()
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
            var one = cluster.leader();
            one.stop();
            edit(one, backend -> backend.put(Bucket.META, MetaKey.STORAGE_VERSION.bytes(), "3.8.0".getBytes(UTF_8)));
            assertThatThrownBy(one::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("storage version 3.8.0");
        }
    }

    @Test
    void forceNewClusterWorksOnTheBackendsMembership() throws Exception {
        try (var cluster = started("3.7", "3.7", "3.7")) {
            var one = cluster.leader();
            one.put("key", "value");
            cluster.settle();
            for (var each : cluster.all.values()) {
                each.stop();
            }
            var normal = one.config;
            one.config = normal.withClustering(Clustering.DEFAULTS.withRestart(Clustering.Restart.ALONE));
            for (int start = 0; start < 2; start++) {
                one.start();
                cluster.untilLed();
                assertThat(one.state().membership().ids()).containsExactly(one.id());
                assertThat(one.get("key")).isEqualTo("value");
                one.stop();
                one.config = normal;
            }
        }
    }
}
