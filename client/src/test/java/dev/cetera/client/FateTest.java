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
import dev.cetera.testkit.Evidence;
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
class FateTest {
    @RegisterExtension
    final Evidence evidence = new Evidence();

    private final ScriptedChannel channel = new ScriptedChannel();
    private final List<Boolean> mayHaveArrived = new CopyOnWriteArrayList<>();

    private static ClientBuilder nowhere() {
        return Client.builder().endpoints("127.0.0.1:1");
    }

    /// Calls the transport directly, because a canceled future does not report the request's outcome.
    private CompletableFuture<RangeResponse> read(Client client) {
        return client.over(channel, CallOptions.DEFAULT)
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
    void whatWasCalledNotAppliedIsNotSentAfterwards() {
        var over = new CompletableFuture<String>();
        var client = evidence.closing(nowhere()
                .observer((method, endpoint, outcome, took, attempts) -> over.complete(outcome))
                .metadata(() -> Map.of("over", over.join()))
                .connect());
        var kv = KV.over(new RemoteKV(client.over(channel, CallOptions.DEFAULT)));
        assertThatThrownBy(() -> kv.within(Duration.ofMillis(10)).put("k", "v"))
                .isInstanceOfSatisfying(
                        DeadlineException.class,
                        failure -> assertThat(failure.fate()).isEqualTo(EtcdException.Fate.NOT_APPLIED));
        assertThat(channel.calls).hasValue(0);
    }

    @Test
    void whatIsGivenUpWhileItIsUnderWayMayHaveArrived() {
        // The executor drops all tasks, so no response is delivered.
        var client = evidence.closing(new Client(nowhere().config(), task -> {}));
        read(client).cancel(true);
        assertThat(channel.calls).hasValue(1);
        assertThat(mayHaveArrived).containsExactly(true);
    }

    /// No member is reachable. The requests must not be sent later, where they could overwrite newer writes.
    @Test
    void whoseFutureRunsOutOfTimeIsGivenUpBeforeAnybodyHearsOfIt() {
        var ended = new CopyOnWriteArrayList<String>();
        var client = evidence.closing(nowhere()
                .observer((method, endpoint, outcome, took, attempts) -> ended.add(outcome + " " + attempts))
                .connect());
        var kv = client.kv();
        for (var each : List.of(kv, new Namespace("n/").kv(kv), OrderedKV.over(kv))) {
            for (var op : List.<Op>of(Op.put("k", "v"), Op.get("k"))) {
                ended.clear();
                var future = each.async().run(op);
                var heard = future.handle((answer, failure) -> failure + " after " + ended);
                var unused = future.orTimeout(1, TimeUnit.MILLISECONDS);
                assertThat(heard)
                        .succeedsWithin(Duration.ofSeconds(30))
                        .isEqualTo(TimeoutException.class.getName() + " after [CANCELLED 0]");
            }
        }
    }

    @Test
    void whatIsMadeOfAnAnswerEndsAlone() {
        var answer = evidence.closing(nowhere().connect()).kv().async().get("k");
        var one = answer.thenApply(GetResponse::count);
        var other = answer.thenApply(GetResponse::count);
        assertThat(one.cancel(true)).isTrue();
        assertThat(answer).isNotDone();
        assertThat(other).isNotDone();
    }

    @Test
    void whatWasSentOnceMayHaveArrivedThoughItIsGivenUpBeforeItGoesAgain() {
        isGivenUpBeforeItGoesAgain(new ScriptedChannel.Failure(Status.UNAVAILABLE, true));
    }

    @Test
    void soMayWhatWasOnItsWayWhenItsTimeWasOver() {
        isGivenUpBeforeItGoesAgain(new ScriptedChannel.Failure(Status.DEADLINE_EXCEEDED, false));
    }

    /// The first attempt may have transferred the leadership.
    @Test
    void aRefusalSaysNothingOfTheTimeBefore() {
        channel.failures.add(new ScriptedChannel.Failure(Status.UNAVAILABLE, true));
        channel.failures.add(new ScriptedChannel.Failure(
                Status.FAILED_PRECONDITION.withDescription(Refusal.NOT_LEADER.text()), true));
        var client = evidence.closing(nowhere().connect());
        var answer = client.over(channel, CallOptions.DEFAULT)
                .call(
                        MaintenanceGrpc.getMoveLeaderMethod(),
                        MoveLeaderRequest.getDefaultInstance(),
                        RetryPolicy.ALWAYS,
                        Function.identity());
        assertThatThrownBy(() -> CallInvoker.await(answer))
                .isInstanceOfSatisfying(
                        RefusedException.class,
                        refused -> assertThat(refused.fate()).isEqualTo(EtcdException.Fate.UNKNOWN));
    }

    private void isGivenUpBeforeItGoesAgain(ScriptedChannel.Failure first) {
        channel.failures.add(first);
        var attempts = new AtomicInteger();
        var again = new CompletableFuture<String>();
        var givenUp = new CompletableFuture<String>();
        var client = evidence.closing(nowhere()
                .metadata(() -> {
                    if (attempts.incrementAndGet() == 1) {
                        return Map.of();
                    }
                    again.complete("begins");
                    return Map.of("given", givenUp.join());
                })
                .connect());
        var answer = read(client);
        again.join();
        answer.cancel(true);
        givenUp.complete("up");
        assertThat(mayHaveArrived).containsExactly(true);
    }
}
