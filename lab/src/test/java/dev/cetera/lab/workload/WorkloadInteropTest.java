package dev.cetera.lab.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.lab.check.Checks;
import dev.cetera.lab.check.TimeTolerance;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Outcome;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.Evidence;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Runs the randomized workload against real Cetera and etcd members. They must accept all requests as well formed
/// (except the deliberately invalid transactions), respond to all of them, and keep their guarantees.
@Tag("interop")
class WorkloadInteropTest {
    private static final Duration LENGTH = Duration.ofSeconds(5);

    /// Generous, because an overloaded machine can stall for a second.
    private static final double CLOCK_RATE = 0.05;

    private static final Duration OVERDUE = Duration.ofSeconds(30);

    @RegisterExtension
    final Evidence evidence = new Evidence();

    @Test
    void oursTakesEveryRequest() throws Exception {
        var profile = Profile.usual(new Random(1)).withOperators();
        assertSensible(run(Program.underTest(), 1, profile));
    }

    @Test
    void etcdTakesEveryRequest() throws Exception {
        var profile = Profile.usual(new Random(2)).withOperators().forEtcd();
        assertSensible(run(Program.etcd(), 2, profile));
    }

    private History run(Program program, long seed, Profile profile) throws Exception {
        Member member = evidence.closing(Member.in(evidence.directory(), "solo"));
        member.start(program);
        try (var stage = new LiveScheduler()) {
            URI endpoint = URI.create(member.endpoint());
            ManagedChannel channel = NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort())
                    .usePlaintext()
                    .executor(stage.executor())
                    .build();
            try {
                var door = new Endpoint(member.name(), channel);
                var workload = new Workload(stage, _ -> door, profile, new Random(seed));
                stage.in(0, workload::begin);
                stage.in(LENGTH.toNanos(), workload::end);
                Await.await(
                        "every call has ended", LENGTH.plus(Cluster.PATIENCE), () -> stage.call(workload::isSettled));
                stage.in(0, workload::readAll);
                Await.await("everything is read", Cluster.PATIENCE, () -> stage.call(workload::isSettled));
                // Without reliable progress notifications, watches cannot be checked for completeness.
                boolean settled = profile.progress() == Profile.Progress.BOOKMARK;
                return stage.call(() -> workload.history(settled, 1));
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static void assertSensible(History history) {
        long calm = history.operations().getFirst().called();
        var linearization = Checks.check(history, TimeTolerance.calmSince(calm, CLOCK_RATE, OVERDUE.toNanos()));
        assertThat(linearization.undecided()).isNull();
        assertThat(history.operations()).hasSizeGreaterThan(50);
        assertThat(history.operations()).anyMatch(operation -> operation.outcome() instanceof Outcome.Answered);
        var malformed = List.of(
                Refusal.EMPTY_KEY.text(),
                Refusal.DUPLICATE_KEY.text(),
                Refusal.VALUE_PROVIDED.text(),
                Refusal.LEASE_PROVIDED.text(),
                Refusal.TOO_MANY_OPS.text(),
                Refusal.REQUEST_TOO_LARGE.text());
        // Transactions are malformed on purpose now and then.
        assertThat(history.operations())
                .noneMatch(operation -> !(operation.request() instanceof TxnRequest)
                        && operation.outcome() instanceof Outcome.Refused refused
                        && malformed.contains(refused.text()));
        assertThat(history.operations())
                .noneMatch(operation -> operation.outcome() instanceof Outcome.Unknown unknown
                        && !unknown.why().equals("given up"));
    }
}
