package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.MaintenanceGrpc;
import dev.cetera.api.etcdserverpb.MoveLeaderRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.client.call.CallSettings;
import dev.cetera.client.call.RetryPolicy;
import dev.cetera.client.namespace.Namespace;
import dev.cetera.client.ordering.OrderedKV;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Whether a request that ends without a response is reported as possibly applied.
class RequestOutcomeTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    private final ScriptedChannel channel = new ScriptedChannel();
    private final List<Boolean> mayHaveArrived = new CopyOnWriteArrayList<>();

    private static ClientBuilder unreachableBuilder() {
        return Client.builder().endpoints("127.0.0.1:1");
    }

    /// Calls the transport directly, because a canceled future does not report the request's outcome.
    private CompletableFuture<RangeResponse> read(Client client) {
        return client.invokerFor(channel, CallOptions.DEFAULT)
                .transport()
                .call(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.getDefaultInstance(),
                        RetryPolicy.ALWAYS,
                        CallSettings.DEFAULTS,
                        Function.identity(),
                        failure -> {
                            mayHaveArrived.add(failure.sent());
                            return new IllegalStateException(failure.text());
                        });
    }

    /// The deadline expires while the metadata supplier runs.
    @Test
    void requestReportedNotAppliedIsNeverSentLater() {
        var callOutcome = new CompletableFuture<String>();
        var client = scope.closing(unreachableBuilder()
                .observer((method, endpoint, outcome, elapsed, attempts) -> callOutcome.complete(outcome))
                .metadata(() -> Map.of("over", callOutcome.join()))
                .connect());
        var kv = KV.over(new RemoteKV(client.invokerFor(channel, CallOptions.DEFAULT)));
        assertThatThrownBy(() -> kv.within(Duration.ofMillis(10)).put("k", "v"))
                .isInstanceOfSatisfying(
                        DeadlineException.class,
                        failure -> assertThat(failure.fate()).isEqualTo(EtcdException.Fate.NOT_APPLIED));
        assertThat(channel.callCount).hasValue(0);
    }

    @Test
    void requestCanceledInFlightMayHaveArrived() {
        // The executor drops all tasks, so no response is delivered.
        var client = scope.closing(new Client(unreachableBuilder().config(), task -> {}));
        read(client).cancel(true);
        assertThat(channel.callCount).hasValue(1);
        assertThat(mayHaveArrived).containsExactly(true);
    }

    /// No member is reachable. The requests must not be sent later, where they could overwrite newer writes.
    @Test
    void futureTimeoutCancelsCallBeforeDependentsRun() {
        var outcomes = new CopyOnWriteArrayList<String>();
        var client = scope.closing(unreachableBuilder()
                .observer((method, endpoint, outcome, elapsed, attempts) -> outcomes.add(outcome + " " + attempts))
                .connect());
        var kv = client.kv();
        for (var kvView : List.of(kv, new Namespace("n/").kv(kv), OrderedKV.over(kv))) {
            for (var op : List.<Op>of(Op.put("k", "v"), Op.get("k"))) {
                outcomes.clear();
                var future = kvView.async().run(op);
                var dependent = future.handle((response, failure) -> failure + " after " + outcomes);
                var unused = future.orTimeout(1, TimeUnit.MILLISECONDS);
                assertThat(dependent)
                        .succeedsWithin(Duration.ofSeconds(30))
                        .isEqualTo(TimeoutException.class.getName() + " after [CANCELLED 0]");
            }
        }
    }

    @Test
    void cancelingDependentFutureDoesNotCancelTheCall() {
        var future = scope.closing(unreachableBuilder().connect()).kv().async().get("k");
        var canceledDependent = future.thenApply(GetResponse::count);
        var otherDependent = future.thenApply(GetResponse::count);
        assertThat(canceledDependent.cancel(true)).isTrue();
        assertThat(future).isNotDone();
        assertThat(otherDependent).isNotDone();
    }

    @Test
    void sentRequestCanceledBeforeRetryMayHaveArrived() {
        assertMayHaveArrivedIfCanceledBeforeRetry(new ScriptedChannel.Failure(Status.UNAVAILABLE, true));
    }

    @Test
    void timedOutAttemptCanceledBeforeRetryMayHaveArrived() {
        assertMayHaveArrivedIfCanceledBeforeRetry(new ScriptedChannel.Failure(Status.DEADLINE_EXCEEDED, false));
    }

    /// The first attempt may have transferred the leadership.
    @Test
    void rejectionOfRetryLeavesOutcomeUnknown() {
        channel.failures.add(new ScriptedChannel.Failure(Status.UNAVAILABLE, true));
        channel.failures.add(new ScriptedChannel.Failure(
                Status.FAILED_PRECONDITION.withDescription(Refusal.NOT_LEADER.text()), true));
        var client = scope.closing(unreachableBuilder().connect());
        var future = client.invokerFor(channel, CallOptions.DEFAULT)
                .call(
                        MaintenanceGrpc.getMoveLeaderMethod(),
                        MoveLeaderRequest.getDefaultInstance(),
                        RetryPolicy.ALWAYS,
                        Function.identity());
        assertThatThrownBy(() -> CallInvoker.await(future))
                .isInstanceOfSatisfying(
                        RefusedException.class, e -> assertThat(e.fate()).isEqualTo(EtcdException.Fate.UNKNOWN));
    }

    private void assertMayHaveArrivedIfCanceledBeforeRetry(ScriptedChannel.Failure firstFailure) {
        channel.failures.add(firstFailure);
        var attempts = new AtomicInteger();
        var retryStarted = new CompletableFuture<String>();
        var canceled = new CompletableFuture<String>();
        var client = scope.closing(unreachableBuilder()
                .metadata(() -> {
                    if (attempts.incrementAndGet() == 1) {
                        return Map.of();
                    }
                    retryStarted.complete("begins");
                    return Map.of("given", canceled.join());
                })
                .connect());
        var future = read(client);
        retryStarted.join();
        future.cancel(true);
        canceled.complete("up");
        assertThat(mayHaveArrived).containsExactly(true);
    }
}
