package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.client.EtcdException.Fate;
import dev.cetera.client.concurrency.Coordinator;
import dev.cetera.client.concurrency.Stm;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// The counter, and the transactions that concurrent increments take.
class DistributedCounterTest extends CoordinatorFixture {
    /// Runs five increments on each of 32 threads, and returns their results.
    private List<Long> concurrently(IntToLongFunction increment) {
        store.minDelayMillis = 5;
        store.maxDelayMillis = 5;
        return IntStream.range(0, 32)
                .mapToObj(thread -> onThread(() -> IntStream.range(0, 5)
                        .mapToObj(i -> increment.applyAsLong(thread))
                        .toList()))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .flatMap(List::stream)
                .toList();
    }

    private long transactions() {
        return calls.stream().filter("Txn"::equals).count();
    }

    @Test
    void threadsShareTransactionsAndEachGetsItsOwnResult() {
        var results = concurrently(thread -> coordinator.counter("c").incrementAndGet());

        assertThat(results)
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.rangeClosed(1, 160).boxed().toList());
        assertThat(store.content("c").get(0).value().string()).isEqualTo("160");
        assertThat(transactions()).isLessThan(80);
    }

    @Test
    void processesLoseNoIncrement() {
        var processes =
                IntStream.range(0, 8).mapToObj(i -> coordinator(LONG_TTL)).toList();

        var results =
                concurrently(thread -> processes.get(thread % 8).counter("c").incrementAndGet());

        assertThat(results).doesNotHaveDuplicates();
        assertThat(coordinator.counter("c").get()).isEqualTo(160);
    }

    @Test
    void stmBacksOffAfterConflicts() {
        concurrently(thread -> Stm.run(client, Stm.Isolation.SERIALIZABLE, stm -> stm.put("c", stm.get("c") + "x"))
                .header()
                .revision());

        assertThat(store.content("c").get(0).value().length()).isEqualTo(160);
        assertThat(transactions()).as("about 2,500 without pauses").isLessThan(1200);
    }

    @Test
    void aRememberedValueIsCheckedBeforeAnyResult() {
        var counter = coordinator.counter("c");
        assertThat(counter.get()).isZero();
        assertThat(counter.addAndGet(Long.MAX_VALUE)).isEqualTo(Long.MAX_VALUE);
        assertThatThrownBy(counter::incrementAndGet).isInstanceOf(ArithmeticException.class);
        assertThat(counter.get()).isEqualTo(Long.MAX_VALUE);

        client.kv().put("c", "5\n");
        assertThat(counter.addAndGet(1)).isEqualTo(6);
        client.kv().put("c", "7");
        assertThat(counter.compareAndSet(7, -1)).isTrue();
        client.kv().put("c", "8");
        assertThat(counter.compareAndSet(-1, -1)).isFalse();
        deleteAll("c");
        assertThat(counter.addAndGet(-2)).isEqualTo(-2);
    }

    @Test
    void aValueThatIsNoNumberIsRefusedAndKept() {
        var counter = coordinator.counter("c");
        for (var text : List.of("", "many", "1.5", "9223372036854775808")) {
            client.kv().put("c", text);
            assertThatThrownBy(counter::incrementAndGet).hasMessageContaining("not a 64-bit decimal number");
            assertThatThrownBy(counter::get).isInstanceOf(IllegalStateException.class);
            assertThat(store.content("c").get(0).value().string()).isEqualTo(text);
        }
        client.kv().put("c", "1");
        assertThat(counter.incrementAndGet()).isEqualTo(2);
    }

    @Test
    void anIncrementWhoseResponseIsLostCountsOnceAndIsUnknown() {
        var counter = coordinator.counter("c");
        store.lossRate = 1;
        var increment = onThread(counter::incrementAndGet);
        awaitKeys("c", 1);
        store.lossRate = 0;

        assertThat(increment)
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .havingCause()
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        failure -> assertThat(failure.fate()).isEqualTo(Fate.UNKNOWN));
        assertThat(counter.get()).isEqualTo(1);
    }

    @Test
    void anIncrementThatWasLostInAnElectionIsRepeated() {
        store.refusal = Refusal.TIMED_OUT_LEADER_FAILED;
        var increment = onThread(coordinator.counter("c")::incrementAndGet);
        await("an attempt", () -> !calls.isEmpty());
        store.refusal = null;

        assertThat(increment).succeedsWithin(TIMEOUT).isEqualTo(1L);
    }

    @Test
    void anIncrementEndsAtTheClientsTimeoutAndIsNotSentLater() {
        var impatient = scope.closing(Client.builder()
                .endpoints(store.endpoint())
                .timeout(Duration.ofSeconds(1))
                .connect());
        var counter = Coordinator.of(impatient).counter("c");
        store.refusal = Refusal.NO_LEADER;

        assertThatThrownBy(() -> counter.addAndGet(100)).isInstanceOf(DeadlineException.class);
        // An attempt may be on its way at the timeout. It is refused during this update, which changes nothing.
        assertThatThrownBy(() -> counter.compareAndSet(7, 8)).isInstanceOf(DeadlineException.class);

        store.refusal = null;
        assertThat(counter.incrementAndGet()).isEqualTo(1);
    }

    @Test
    void aReadThatFailsIsNotApplied() {
        store.refusal = Refusal.TIMED_OUT;
        var kv = client.kv().within(Duration.ofMillis(200));
        List<Runnable> reads = List.of(() -> kv.get("c"), () -> kv.commit(Txn.of(Op.get("c"))), () -> {
            Thread.currentThread().interrupt();
            try {
                kv.get("c");
            } finally {
                Thread.interrupted();
            }
        });
        for (var read : reads) {
            assertThatThrownBy(read::run)
                    .isInstanceOfSatisfying(
                            EtcdException.class,
                            failure -> assertThat(failure.fate()).isEqualTo(Fate.NOT_APPLIED));
        }
        assertThatThrownBy(() -> client.kv().put("c", "1"))
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        failure -> assertThat(failure.fate()).isEqualTo(Fate.UNKNOWN));
    }
}
