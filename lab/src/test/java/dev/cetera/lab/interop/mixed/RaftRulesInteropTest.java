package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.disk.Disk;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.testkit.TestScope;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Go members accept the messages that result from Cetera's own Raft rules (docs/design/raft-and-wal.md).
@Tag("interop")
class RaftRulesInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    static List<String> releases() {
        return Releases.isFullMatrix()
                ? Releases.selected()
                : List.of(Releases.selected().getLast());
    }

    /// The Go leader crashes after it has committed the promotion and sent one more entry, which its own disk lacks.
    /// It then needs the vote of the learner, whose log is longer and which does not know of the commit.
    @ParameterizedTest(name = "{0}")
    @MethodSource("releases")
    void aGoMemberElectsALearnerThatDoesNotKnowOfItsPromotion(String release) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 1, "--strict-reconfig-check=false"));
        cluster.start(List.of(Program.etcd(release)));
        Member go = cluster.member(0);
        // Makes the promotion threshold of 90% of the log independent of the last entries.
        for (int i = 0; i < 30; i++) {
            put(cluster, go);
        }
        Member learner = cluster.addLearner("learner", go).start(CETERA);
        long learnerId = cluster.idOf(learner, go);
        put(cluster, go);
        long leaderIndex = cluster.status(go).getRaftIndex();
        cluster.eventually(
                "the learner catches up", () -> cluster.status(learner).getRaftAppliedIndex() >= leaderIndex);
        learner.terminate();
        var promote = MemberPromoteRequest.newBuilder().setID(learnerId).build();
        Requests.retry(
                cluster, () -> cluster.connection(go).cluster(Requests.DEADLINE).memberPromote(promote));
        go.terminate();
        appendUncommitted(go, learner);

        long logOffset = go.logLength();
        go.launch(Program.etcd(release));
        learner.launch(CETERA);

        put(cluster, go);
        assertThat(go.logFrom(logOffset)).contains("cast MsgVote for " + Long.toHexString(learnerId));
        cluster.eventually(
                "the promotion is applied", () -> !cluster.status(learner).getIsLearner());
        assertThat(cluster.awaitConvergence().historyHash()).isPresent();
    }

    /// Gives the stopped `follower` the rest of the leader's log and one more entry, and leaves its commit index.
    private static void appendUncommitted(Member leader, Member follower) throws IOException {
        var log = new ArrayList<>(
                Wal.read(Disk.real(), wal(leader), Wal.SnapshotMark.NONE).entries());
        log.add(new Entry(log.getLast().term(), log.getLast().index() + 1, EntryType.NORMAL, new byte[0]));
        var start = Wal.validSnapshots(Disk.real(), wal(follower)).getLast();
        var opened = Wal.open(Disk.real(), wal(follower), start, (_, _) -> {});
        try (var wal = opened.wal()) {
            long lastIndex = start.index() + opened.replay().entries().size();
            var missing =
                    log.stream().filter(entry -> entry.index() > lastIndex).toList();
            assertThat(missing).anyMatch(entry -> entry.type() == EntryType.CONF_CHANGE);
            wal.append(opened.replay().hardState(), missing);
        }
    }

    private static Path wal(Member member) {
        return member.dataDir().resolve("member/wal");
    }

    /// The Go member gets a delayed commit index, and a transfer that it may ignore.
    @ParameterizedTest(name = "{0}")
    @MethodSource("releases")
    void goMemberIsElectedAfterCeteraLeaderRemovesItself(String release) throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 2, "--strict-reconfig-check=false"));
        cluster.start(List.of(CETERA.withFlags("--initial-cluster-release=" + release), Program.etcd(release)));
        Member cetera = cluster.member(0);
        Member go = cluster.member(1);
        cluster.moveLeader(cetera);
        put(cluster, go);

        cluster.remove(cetera, go);

        put(cluster, go);
        assertThat(cetera.awaitExit()).isZero();
        assertThat(cluster.leader()).isSameAs(go);
    }

    private static void put(Cluster cluster, Member member) {
        var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
        Requests.retry(
                cluster, () -> cluster.connection(member).kv(Requests.DEADLINE).put(put));
    }
}
