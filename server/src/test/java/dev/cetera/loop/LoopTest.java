package dev.cetera.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LoopTest {
    private final AtomicReference<@Nullable Throwable> broken = new AtomicReference<>();
    private final List<Loop<?>> started = new ArrayList<>();

    private <T> Loop<T> loop(String name, Loop.Work<T> work) {
        var loop = new Loop<T>(name, broken::set);
        loop.does(work);
        loop.start();
        started.add(loop);
        return loop;
    }

    @AfterEach
    void endsWell() throws Exception {
        for (var loop : started) {
            loop.stop();
        }
        assertThat(broken).hasNullValue();
    }

    @Test
    void nothingBroughtIsSleptOver() throws Exception {
        int each = 20_000;
        int threads = 3;
        var got = new AtomicInteger();
        var all = new CountDownLatch(each * threads);
        var loop = loop("taker", (List<Integer> batch) -> {
            got.addAndGet(batch.size());
            batch.forEach(_ -> all.countDown());
        });
        var bringers = new ArrayList<Thread>();
        for (int i = 0; i < threads; i++) {
            bringers.add(Thread.ofPlatform().start(() -> {
                for (int n = 0; n < each; n++) {
                    loop.offer(n);
                    if (n % 50 == 0) {
                        LockSupport.parkNanos(1_000); // so that the loop parks now and then
                    }
                }
            }));
        }
        for (var bringer : bringers) {
            bringer.join();
        }
        assertThat(all.await(30, TimeUnit.SECONDS))
                .as("%s of %s worked off", got, each * threads)
                .isTrue();
    }

    @Test
    void twoLoopsThatWakeEachOtherNeverBothSleep() throws Exception {
        int rounds = 20_000;
        var done = new CompletableFuture<Integer>();
        var there = new AtomicReference<Loop<Integer>>();
        var back = loop(
                "back", (List<Integer> batch) -> batch.forEach(n -> there.get().offer(n + 1)));
        there.set(loop(
                "there",
                (List<Integer> batch) -> batch.forEach(n -> {
                    if (n >= rounds) {
                        done.complete(n);
                    } else {
                        back.offer(n + 1);
                    }
                })));
        there.get().offer(0);
        assertThat(done.get(30, TimeUnit.SECONDS)).isEqualTo(rounds);
    }

    @Test
    void itemsComeInTheOrderInWhichAThreadBroughtThem() throws Exception {
        var got = new ArrayList<Integer>();
        var all = new CountDownLatch(1000);
        var loop = loop(
                "taker",
                (List<Integer> batch) -> batch.forEach(n -> {
                    got.add(n);
                    all.countDown();
                }));
        for (int n = 0; n < 1000; n++) {
            loop.offer(n);
        }
        assertThat(all.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(got).isSorted().hasSize(1000);
    }

    @Test
    void aBatchThatTakesLongWakesOthersBeforeItsEnd() throws Exception {
        var woken = new CountDownLatch(1);
        var other = loop("other", (List<String> batch) -> woken.countDown());
        var awaited = new CompletableFuture<Boolean>();
        var busy = loop("busy", (List<String> batch) -> {
            other.offer("first");
            var end = System.nanoTime() + Duration.ofSeconds(30).toNanos();
            while (!woken.await(1, TimeUnit.MILLISECONDS) && System.nanoTime() < end) {
                other.offer("again");
            }
            awaited.complete(woken.getCount() == 0);
        });
        busy.offer("go");
        assertThat(awaited.get(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void whatCameBeforeALongPieceOfWorkNeedNotWaitForItsEnd() throws Exception {
        var woken = new CompletableFuture<String>();
        var other = loop("other", (List<String> batch) -> woken.complete(batch.getFirst()));
        var busy = loop("busy", (List<String> batch) -> {
            other.offer("this");
            woken.get(60, TimeUnit.SECONDS);
        });
        busy.offer("go");
        while (!woken.isDone()) {
            busy.endLateRound(); // as the scheduler does
            LockSupport.parkNanos(1_000_000);
        }
        assertThat(woken).isCompletedWithValue("this");
    }

    @Test
    void aLoopCanStopAnotherThatRests() throws Exception {
        var resting = loop("resting", (List<String> batch) -> {});
        var stopped = new CompletableFuture<String>();
        var stopping = loop("stopping", (List<String> batch) -> {
            resting.stop();
            stopped.complete("stopped");
        });
        stopping.offer("go");
        assertThat(stopped.get(30, TimeUnit.SECONDS)).isEqualTo("stopped");
    }

    @Test
    void whatItsWorkThrowsEndsIt() throws Exception {
        var told = new CompletableFuture<Throwable>();
        var loop = new Loop<String>("breaking", told::complete);
        loop.does(batch -> {
            throw new IllegalStateException("broken by " + batch);
        });
        loop.start();
        loop.offer("this");
        assertThat(told.get(30, TimeUnit.SECONDS)).hasMessage("broken by [this]");
        loop.stop();
    }

    @Test
    void thatItsWorkHasFailedIsToldAlsoWhenWhatWasPutOffFailsToo() throws Exception {
        var told = new CompletableFuture<Throwable>();
        var loop = new Loop<String>("breaking", told::complete);
        loop.does(batch -> {
            if (Thread.currentThread() instanceof BatchScope batchScope) {
                batchScope.atItsEnd(() -> {
                    throw new IllegalStateException("put off by " + batch);
                });
            }
            throw new IllegalStateException("broken by " + batch);
        });
        loop.start();
        loop.offer("this");
        assertThat(told).succeedsWithin(30, TimeUnit.SECONDS);
        loop.stop();
    }

    /// Starts a non-blocking loop and waits until its thread is parked.
    private Loop<Integer> nonBlocking(Loop.Work<Integer> work) throws Exception {
        var own = new CompletableFuture<Thread>();
        var loop = Loop.<Integer>nonBlocking("consumer", broken::set);
        loop.does(batch -> {
            if (!own.complete(Thread.currentThread())) {
                work.on(batch);
            }
        });
        loop.offer(0);
        loop.start();
        started.add(loop);
        var thread = own.get(30, TimeUnit.SECONDS);
        while (thread.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        return loop;
    }

    @Test
    void aProducerProcessesASmallBatchOfANonBlockingLoopAfterItsOwn() throws Exception {
        var ran = new CompletableFuture<String>();
        var producing = new AtomicInteger();
        var consumer = nonBlocking(batch -> ran.complete(Thread.currentThread().getName() + batch + producing));
        loop("producer", (List<Integer> _) -> {
                    producing.set(1);
                    consumer.offer(1);
                    producing.set(0);
                })
                .offer(0);
        assertThat(ran.get(30, TimeUnit.SECONDS)).isEqualTo("producer[1]0");
    }

    @Test
    void anOverdueWakeUpDoesNotRunTheHandlerInsideTheProducersBatch() throws Exception {
        var ran = new CompletableFuture<String>();
        var consumer = nonBlocking(_ -> ran.complete(Thread.currentThread().getName()));
        loop("producer", (List<Integer> _) -> {
                    consumer.offer(1);
                    Thread.sleep(5);
                    consumer.offer(2);
                    ran.get(30, TimeUnit.SECONDS);
                })
                .offer(0);
        assertThat(ran.get(30, TimeUnit.SECONDS)).isEqualTo("consumer");
    }

    @Test
    void aFailureOnTheProducersThreadStopsOnlyTheLoopThatFailed() throws Exception {
        var failure = new IllegalStateException("broken");
        var batches = new AtomicInteger();
        var consumer = nonBlocking(_ -> {
            batches.incrementAndGet();
            throw failure;
        });
        var produced = new Semaphore(0);
        var producer = loop("producer", (List<Integer> _) -> {
            consumer.offer(1);
            produced.release();
        });
        for (int i = 0; i < 3; i++) {
            producer.offer(i);
            produced.acquire();
        }
        assertThat(batches).hasValue(1);
        assertThat(broken).hasValue(failure);
        broken.set(null);
    }

    @Test
    void stopWaitsForABatchOnAProducersThread() throws Exception {
        var entered = new CountDownLatch(1);
        var finished = new AtomicInteger();
        var consumer = nonBlocking(_ -> {
            entered.countDown();
            Thread.sleep(200);
            finished.incrementAndGet();
        });
        loop("producer", (List<Integer> _) -> consumer.offer(1)).offer(0);
        entered.await();
        consumer.stop();
        assertThat(finished).hasValue(1);
    }

    @Test
    void batchesOfANonBlockingLoopNeverOverlapAndNoneIsLost() throws Exception {
        int each = 20_000;
        var inside = new AtomicInteger();
        var all = new CountDownLatch(3 * each);
        var consumer = nonBlocking(batch -> {
            assertThat(inside.incrementAndGet()).isEqualTo(1);
            batch.forEach(_ -> all.countDown());
            inside.decrementAndGet();
        });
        for (int i = 0; i < 3; i++) {
            var self = new AtomicReference<Loop<Integer>>();
            self.set(loop("producer", (List<Integer> batch) -> {
                consumer.offer(1);
                if (batch.getFirst() < each) {
                    self.get().offer(batch.getFirst() + 1);
                }
            }));
            self.get().offer(1);
        }
        assertThat(all.await(30, TimeUnit.SECONDS)).isTrue();
    }
}
