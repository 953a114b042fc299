package dev.cetera.ctl.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.ceterapb.MemberStatus;
import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.ctl.health.Endpoint.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ClusterHealthTest {
    private static final long CLUSTER = 7;
    private static final List<Member> VOTERS = LongStream.rangeClosed(1, 3)
            .mapToObj(id -> Member.newBuilder()
                    .setID(id)
                    .setName("m" + id)
                    .addClientURLs("url")
                    .build())
            .toList();

    private static Endpoint endpoint(long memberId, long clusterId, State state) {
        return new Endpoint("url", state, state == State.SERVING ? "" : "failed", memberId, clusterId, 5, null, VOTERS);
    }

    private static ClusterHealth allServing(int tolerance, MemberStatus.Builder third) {
        var endpoints = VOTERS.stream()
                .map(voter -> endpoint(voter.getID(), CLUSTER, State.SERVING))
                .toList();
        var assessment = ClusterStatusResponse.newBuilder()
                .setFailureTolerance(tolerance)
                .addMembers(third.setID(3));
        return new ClusterHealth(CLUSTER, VOTERS, endpoints, assessment.build(), null);
    }

    @Test
    void theCheckPassesExactlyIfEachVoterServesUnderItsOwnId() {
        var random = new Random(1);
        var states = List.of(State.values());
        int passed = 0;
        for (int round = 0; round < 5000; round++) {
            var endpoints = new ArrayList<Endpoint>();
            var serving = new boolean[5];
            for (int i = random.nextInt(10); i > 0; i--) {
                int id = random.nextInt(serving.length);
                boolean isOwnCluster = random.nextInt(5) > 0;
                var state = random.nextBoolean() ? State.SERVING : states.get(random.nextInt(states.size()));
                serving[id] |= isOwnCluster && state == State.SERVING;
                endpoints.add(endpoint(id, isOwnCluster ? CLUSTER : CLUSTER + 1, state));
            }
            var health =
                    new ClusterHealth(CLUSTER, VOTERS, endpoints, ClusterStatusResponse.getDefaultInstance(), null);

            assertThat(health.voterProblems().isEmpty())
                    .as("%s", endpoints)
                    .isEqualTo(serving[1] && serving[2] && serving[3]);
            passed += health.voterProblems().isEmpty() ? 1 : 0;
        }
        assertThat(passed).isPositive();
    }

    @Test
    void aFaultThatFailoverHidesFromClientsFailsTheCheck() {
        var stalled =
                MemberStatus.newBuilder().setHealth(MemberStatus.Health.LAGGING).addFaults("out of disk space");
        var cutOff = MemberStatus.newBuilder().addFaults("without a link to m1");

        assertThat(allServing(1, MemberStatus.newBuilder()).voterProblems()).isEmpty();
        assertThat(allServing(0, stalled).voterProblems()).containsExactly("voter m3 (3) is out of disk space");
        assertThat(allServing(0, cutOff).voterProblems())
                .containsExactly("the cluster tolerates no failure: member m3 (3) is without a link to m1");
    }
}
