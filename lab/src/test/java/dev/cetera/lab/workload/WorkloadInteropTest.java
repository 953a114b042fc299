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
import dev.cetera.testkit.TestScope;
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
    private static final Duration RUN_DURATION = Duration.ofSeconds(5);

    /// Generous, because an overloaded machine can stall for a second.
    private static final double CLOCK_TOLERANCE = 0.05;

    private static final Duration OVERDUE = Duration.ofSeconds(30);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void workloadAgainstCeteraIsWellFormedAndLinearizable() throws Exception {
        var profile = Profile.randomMix(new Random(1)).withAdminOperations();
        assertValidHistory(run(Program.underTest(), 1, profile));
    }

    @Test
    @Tag("release")
    void workloadAgainstGoEtcdIsWellFormedAndLinearizable() throws Exception {
        var profile = Profile.randomMix(new Random(2)).withAdminOperations().forEtcd();
        // Debian's etcd loses a delete event at the compacted revision (etcd issue 18089).
        assertValidHistory(run(Program.etcd(), 2, profile.with(OperationKind.COMPACT, 0)));
    }

    private History run(Program program, long seed, Profile profile) throws Exception {
        Member member = scope.closing(Member.create(scope.directory(), "solo"));
        member.start(program);
        try (var scheduler = new LiveScheduler()) {
            URI endpoint = URI.create(member.endpoint());
            ManagedChannel channel = NettyChannelBuilder.forAddress(endpoint.getHost(), endpoint.getPort())
                    .usePlaintext()
                    .executor(scheduler.executor())
                    .build();
            try {
                var workloadEndpoint = new Endpoint(member.name(), channel);
                var workload = new Workload(scheduler, _ -> workloadEndpoint, profile, new Random(seed));
                scheduler.schedule(0, workload::start);
                scheduler.schedule(RUN_DURATION.toNanos(), workload::stopAndDisableAuth);
                Await.await(
                        "every call has ended",
                        RUN_DURATION.plus(Cluster.WAIT_TIMEOUT),
                        () -> scheduler.call(workload::isSettled));
                scheduler.schedule(0, workload::readAll);
                Await.await("everything is read", Cluster.WAIT_TIMEOUT, () -> scheduler.call(workload::isSettled));
                // Without reliable progress notifications, watches cannot be checked for completeness.
                boolean isSettled = profile.progress() == Profile.Progress.BOOKMARK;
                return scheduler.call(() -> workload.history(isSettled, 1));
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static void assertValidHistory(History history) {
        long faultFreeSince = history.operations().getFirst().startNanos();
        var linearization =
                Checks.check(history, TimeTolerance.stableSince(faultFreeSince, CLOCK_TOLERANCE, OVERDUE.toNanos()));
        assertThat(linearization.undecided()).isNull();
        assertThat(history.operations()).hasSizeGreaterThan(50);
        assertThat(history.operations()).anyMatch(operation -> operation.outcome() instanceof Outcome.Succeeded);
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
                        && operation.outcome() instanceof Outcome.Rejected refused
                        && malformed.contains(refused.text()));
        assertThat(history.operations())
                .noneMatch(operation -> operation.outcome() instanceof Outcome.Unknown unknown
                        && !unknown.reason().equals("given up"));
    }
}
