package dev.cetera.lab.interop.mixed;

import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A leader of either kind compares compaction hashes with members of the other kind, and raises no CORRUPT alarm.
@Tag("interop")
class HashCheckInteropTest {
    private static final String[] FLAGS_OF_3_5 = {
        "--experimental-compact-hash-check-enabled",
        "--experimental-compact-hash-check-time=200ms",
        "--experimental-initial-corrupt-check",
        "--experimental-corrupt-check-time=500ms"
    };
    private static final String[] FLAGS = {
        "--feature-gates=CompactHashCheck=true,InitialCorruptCheck=true",
        "--compact-hash-check-time=200ms",
        "--corrupt-check-time=500ms"
    };

    @RegisterExtension
    final TestScope scope = new TestScope();

    static List<String> releases() {
        return Releases.selectedOf("3.5", "3.6", "3.7");
    }

    @ParameterizedTest(name = "{0}", allowZeroInvocations = true)
    @MethodSource("releases")
    @Tag("variants")
    void compactionHashesRaiseNoAlarm(String release) throws Exception {
        Program go = Program.etcd(release);
        Cluster cluster = Cluster.of(scope.directory(), 3, release.equals("3.5") ? FLAGS_OF_3_5 : FLAGS);
        var mixed = MixedCluster.start(
                scope, cluster, release, List.of(CETERA.withFlags("--initial-cluster-release=" + release), go, go));
        List<Member> leaders = List.of(cluster.member(1), cluster.member(0));

        for (Member leader : leaders) {
            mixed.makeLeader(leader);
            awaitAgreement(mixed, leader, compactAtTombstone(cluster, leader));
            // A member that was down computes the hash when it catches up.
            Member other = leaders.get(1 - leaders.indexOf(leader));
            other.terminate();
            long revision = compactAtTombstone(cluster, leader);
            mixed.restart(other, other.program());
            awaitAgreement(mixed, leader, revision);
        }
        mixed.verify();
    }

    /// Unlike later releases, etcd 3.3 calls HashKV over gRPC at the peer port.
    @Test
    @Tag("variants")
    void etcd33GetsTheHashAtThePeerPort() throws Exception {
        var go = Program.etcd("3.3").withFlags("--experimental-corrupt-check-time=200ms");
        var cluster = scope.closing(Cluster.of(scope.directory(), 2)).start(List.of(CETERA, go));
        var twoCalls = Pattern.compile(
                "grpc_server_handled_total\\{grpc_code=\"OK\",grpc_method=\"HashKV\".*} ([2-9]|\\d\\d)");

        // The second call shows that the first check has ended.
        cluster.eventually("the leader has asked twice for the hash", () -> {
            cluster.moveLeader(cluster.member(1));
            return twoCalls.matcher(cluster.member(0).get("/metrics").body()).find();
        });

        assertThat(cluster.member(1).logFrom(0)).doesNotContain("hash-kv error", "mismatched hashes");
    }

    /// Returns the compacted revision. A tombstone at exactly that revision is kept, but not hashed.
    private static long compactAtTombstone(Cluster cluster, Member member) {
        var key = ByteString.copyFromUtf8("deleted");
        return Requests.retry(cluster, () -> {
            var kv = cluster.connection(member).kv(Requests.DEADLINE);
            var _ = kv.put(PutRequest.newBuilder().setKey(key).build());
            var delete = DeleteRangeRequest.newBuilder().setKey(key).build();
            long revision = kv.deleteRange(delete).getHeader().getRevision();
            var _ = kv.compact(
                    CompactionRequest.newBuilder().setRevision(revision).build());
            return revision;
        });
    }

    /// Waits until `leader` has found its own hash on every member. Skipping a member does not count.
    private static void awaitAgreement(MixedCluster mixed, Member leader, long revision) {
        var successPattern =
                Pattern.compile("successfully checked hash on whole cluster.*revision\\W+" + revision + "\\b");
        mixed.cluster().eventually(leader.name() + " finds equal hashes at revision " + revision, () -> {
            mixed.cluster().moveLeader(leader);
            return successPattern.matcher(leader.logFrom(0)).find();
        });
        mixed.assertNoAlarm();
    }
}
