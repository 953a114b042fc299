package dev.cetera.lab.interop.mixed;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.lab.interop.mixed.MixedCluster.CETERA;
import static dev.cetera.rpc.GrpcRequests.learnerAddRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.testkit.TestScope;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Grows a cluster from one Cetera member to three voters, through a learner of each kind.
@Tag("interop")
class LearnerInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest(name = "{0}")
    @MethodSource("dev.cetera.lab.interop.mixed.Releases#selected()")
    @Tag("variants")
    void aLearnerOfEachKindIsAddedAndPromoted(String release) throws Exception {
        // The strict check would delay the second learner until all members have been connected for 5 s.
        Cluster cluster = Cluster.of(scope.directory(), 1, "--strict-reconfig-check=false");
        var mixed = MixedCluster.start(
                scope, cluster, release, List.of(CETERA.withFlags("--initial-cluster-release=" + release)));
        Member initialMember = cluster.member(0);

        Member go = addAndPromote(mixed, "go", Program.etcd(release), initialMember);
        mixed.makeLeader(go);
        // As a follower, the initial member forwards the promotion to the Go leader.
        Member cetera = addAndPromote(mixed, "cetera", CETERA, initialMember);
        mixed.makeLeader(cetera);

        // Each promotion must have reached the records that the other kind reads at its start.
        mixed.replace(initialMember, Program.etcd(release));
        mixed.replace(go, CETERA);
        for (Member member : cluster.members()) {
            assertThat(learners(cluster, member))
                    .as("learners on %s", member.name())
                    .isEmpty();
        }
        mixed.verify();
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd-3.7", "cetera"})
    void aLearnerRefusesALinearizableRangeBeforeItsToken(String program) throws Exception {
        var cluster =
                scope.closing(Cluster.of(scope.directory(), 1, "--strict-reconfig-check=false", "--bcrypt-cost=4"));
        var voter = cluster.start(List.of(Program.etcd("3.7"))).member(0);
        cluster.eventually(
                "the cluster version is 3.7", () -> voter.get("/version").body().contains("\"3.7.0\""));
        var learner = cluster.addLearner("learner", voter).start(Program.underTest(program));
        for (var command :
                List.of("user add root:secret", "role add root", "user grant-role root root", "auth enable")) {
            Ceteractl.forMember(voter).runOk(command);
        }
        var headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "expired.1");
        var token = MetadataUtils.newAttachHeadersInterceptor(headers);
        Function<Boolean, String> errorOfRange =
                serializable -> String.valueOf(catchThrowable(() -> cluster.connection(learner)
                        .kv(Cluster.WAIT_TIMEOUT)
                        .withInterceptors(token)
                        .range(RangeRequest.newBuilder()
                                .setKey(copyFromUtf8("key"))
                                .setSerializable(serializable)
                                .build())));

        cluster.eventually(
                "the learner checks tokens",
                () -> errorOfRange.apply(true).endsWith("UNAUTHENTICATED: etcdserver: invalid auth token"));
        assertThat(errorOfRange.apply(false))
                .endsWith("FAILED_PRECONDITION: etcdserver: rpc not supported for learner");
    }

    private static Member addAndPromote(MixedCluster mixed, String name, Program program, Member contact)
            throws Exception {
        Cluster cluster = mixed.cluster();
        Member learner = cluster.addLearner(name, contact);
        long id = Requests.retry(cluster, () -> cluster.idOf(learner, contact));
        mixed.awaitListed(learner);
        for (Member voter : cluster.membersExcept(learner)) {
            assertThat(learners(cluster, voter))
                    .as("learners on %s", voter.name())
                    .containsExactly(id);
        }
        assertRefusesPromotionAndSecondLearner(cluster, contact, id);

        mixed.restart(learner, program);
        var status = Requests.retry(cluster, () -> cluster.status(learner));
        assertThat(status.getIsLearner()).isTrue();
        var put = PutRequest.newBuilder().setKey(copyFromUtf8("refused")).build();
        assertThatThrownBy(
                        () -> cluster.connection(learner).kv(Requests.DEADLINE).put(put))
                .hasMessageContaining("rpc not supported for learner");

        cluster.promote(learner, contact);
        mixed.writers().include(learner);
        return learner;
    }

    private static void assertRefusesPromotionAndSecondLearner(Cluster cluster, Member contact, long id) {
        var connection = cluster.connection(contact);
        var promote = MemberPromoteRequest.newBuilder().setID(id).build();
        assertThatThrownBy(() -> Requests.retry(
                        cluster, () -> connection.cluster(Requests.DEADLINE).memberPromote(promote)))
                .hasMessageContaining("can only promote a learner member which is in sync with leader");
        // Any URL that is not a member's peer URL will do.
        var add = learnerAddRequest(contact.endpoint());
        assertThatThrownBy(() -> Requests.retry(
                        cluster, () -> connection.cluster(Requests.DEADLINE).memberAdd(add)))
                .hasMessageContaining("too many learner members in cluster");
    }

    private static List<Long> learners(Cluster cluster, Member contact) {
        var response = Requests.retry(
                cluster,
                () -> cluster.connection(contact)
                        .cluster(Requests.DEADLINE)
                        .memberList(MemberListRequest.getDefaultInstance()));
        return response.getMembersList().stream()
                .filter(member -> member.getIsLearner())
                .map(member -> member.getID())
                .toList();
    }
}
