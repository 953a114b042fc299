package dev.cetera.lab.interop.failover;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.lab.cluster.Cluster.WAIT_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.Writers;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.proxy.Conditions;
import dev.cetera.lab.proxy.Network;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/// `--leader-priority` on real processes. A transfer follows the wait of 600 election timeouts, which is five minutes
/// here.
@Tag("release")
@Timeout(1800)
@Isolated("the links are proxies in this JVM, so a pause that another test causes leads to an election")
class LeaderPriorityInteropTest {
    private static final String ELECTION_TIMEOUT = "--election-timeout=500";
    private static final Duration WAIT = Duration.ofMinutes(5);
    private static final Duration ROUND_TRIP = Duration.ofMillis(100);
    private static final Writers.Pace PACE = new Writers.Pace(3, Duration.ofMillis(40), WAIT_TIMEOUT);
    private static final String RELEASE = "--initial-cluster-release=3.7";

    @RegisterExtension
    final TestScope scope = new TestScope();

    private static Program cetera(int priority) {
        return Program.underTest().withFlags(RELEASE, "--leader-priority=" + priority);
    }

    private static String wideStatus(Member member) {
        return Ceteractl.forMember(member).runOk("cluster status --wide");
    }

    @Test
    void theLeadershipLeavesADistantMemberAndAvoidsItInARollingRestart() throws Exception {
        var network = scope.closing(new Network());
        var cluster = scope.closing(Cluster.withProxies(network, scope.directory(), 3, List.of(ELECTION_TIMEOUT)));
        cluster.start(List.of(cetera(1), cetera(0), cetera(-1))).registerIds(network);
        var preferred = cluster.member(0);
        var distant = cluster.member(2);
        for (var near : cluster.membersExcept(distant)) {
            network.setBetween(near.name(), distant.name(), Conditions.HEALTHY.withDelay(ROUND_TRIP.toNanos() / 2, 0));
        }
        // The wait is counted in a term of its own.
        cluster.moveLeader(preferred);
        long startNanos = System.nanoTime();
        cluster.moveLeader(distant);
        var before = medianPut(cluster, preferred);
        cluster.eventually(
                "the status shows the wait",
                () -> wideStatus(preferred).contains("member m1 is preferred, but does not lead: it has been fit for"));

        awaitTransfer(cluster, cluster.members(), preferred);

        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(WAIT.minusSeconds(1));
        System.out.println("median put: " + before + " before, " + medianPut(cluster, preferred) + " after");
        assertThat(wideStatus(distant)).doesNotContain("does not lead");
        for (var member : cluster.members()) {
            cluster.eventually("all members are ready", () -> {
                for (var other : cluster.members()) {
                    if (other.get("/readyz").statusCode() != 200) {
                        return false;
                    }
                }
                return true;
            });
            var _ = member.terminate();
            assertThat(cluster.leader()).isNotSameAs(distant);
            member.start(member.program());
        }
        assertThat(cluster.leader()).isSameAs(preferred);
        cluster.awaitConvergence();
    }

    @Test
    void prioritiesActAmongTheMembersThatHaveThem() throws Exception {
        var programs = List.of(cetera(1), cetera(0), Program.etcd("3.7"));
        var cluster = scope.closing(Cluster.of(scope.directory(), programs.size(), ELECTION_TIMEOUT))
                .start(programs);
        var preferred = cluster.member(0);
        for (var other : cluster.members().subList(2, programs.size())) {
            cluster.moveLeader(other);
            cluster.eventually(
                    "the status names the leader as the reason",
                    () -> wideStatus(preferred)
                            .contains("member m1 is preferred, but does not lead: the leader ignores priorities"));
        }
        cluster.moveLeader(cluster.member(1));

        awaitTransfer(cluster, cluster.membersExcept(cluster.member(2)), preferred);

        System.out.println(wideStatus(preferred));
        cluster.awaitConvergence();
    }

    @Test
    void aMemberWithAWrongPeerUrlIsNotPreferred() throws Exception {
        var cluster = scope.closing(Cluster.of(scope.directory(), 3, ELECTION_TIMEOUT))
                .start(List.of(cetera(1), cetera(0), cetera(0)));
        var preferred = cluster.member(0);
        var leader = cluster.member(1);
        cluster.moveLeader(leader);
        var id = Long.toHexString(cluster.idOf(preferred, leader));
        var unusedUrl = Member.create(scope.directory(), "unused").peerUrl();
        Ceteractl.forMember(leader).runOk("member update " + id + " --peer-urls=" + unusedUrl);
        cluster.awaitConvergence();
        // Established streams outlive the change.
        var _ = preferred.terminate();
        preferred.start(preferred.program());

        cluster.eventually(
                "the status names the URL as the reason",
                () -> wideStatus(leader).lines().anyMatch(line -> line.endsWith("cannot connect to its peer URL")));
    }

    /// Waits for a transfer for priority, during which no call at `callees` may fail.
    private void awaitTransfer(Cluster cluster, List<Member> callees, Member target) throws Exception {
        long term = cluster.status(cluster.leader()).getRaftTerm();
        long targetId = cluster.status(target).getHeader().getMemberId();
        var writers = scope.closing(Writers.start(callees, PACE, 1));
        Await.await("the preferred member leads", WAIT.multipliedBy(4), () -> {
            writers.awaitMore(10);
            return cluster.status(target).getLeader() == targetId;
        });
        writers.awaitMore(100);
        writers.stop();
        assertThat(cluster.leader()).isSameAs(target);
        // On a busy machine the target's wait can restart, and the next priority then leads in between.
        long transfers = 0;
        for (var member : cluster.members()) {
            transfers += member.logFrom(0)
                    .lines()
                    .filter(line -> line.contains("it has the higher priority"))
                    .count();
        }
        assertThat(cluster.status(target).getRaftTerm() - term).isEqualTo(transfers);
        System.out.println(writers.writeLog());
        assertThat(writers.writeLog().toString()).endsWith("failures {}");
        writers.verify(target);
    }

    private static Duration medianPut(Cluster cluster, Member member) {
        var put = PutRequest.newBuilder().setKey(copyFromUtf8("latency")).build();
        long[] nanos = new long[101];
        for (int i = 0; i < nanos.length; i++) {
            long startNanos = System.nanoTime();
            var _ = cluster.connection(member).kv(WAIT_TIMEOUT).put(put);
            nanos[i] = System.nanoTime() - startNanos;
        }
        Arrays.sort(nanos);
        return Duration.ofNanos(nanos[nanos.length / 2]);
    }
}
