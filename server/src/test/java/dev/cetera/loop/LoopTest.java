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
    private final AtomicReference<@Nullable Throwable> fatalError = new AtomicReference<>();
    private final List<Loop<?>> startedLoops = new ArrayList<>();

    private <T> Loop<T> startLoop(String name, Loop.BatchHandler<T> handler) {
        var loop = new Loop<T>(name, fatalError::set);
        loop.setHandler(handler);
        loop.start();
        startedLoops.add(loop);
        return loop;
    }

    @AfterEach
    void stopLoopsAndAssertNoFailure() throws Exception {
        for (var loop : startedLoops) {
            loop.stop();
        }
        assertThat(fatalError).hasNullValue();
    }

    @Test
    void concurrentOffersLoseNoWakeUp() throws Exception {
        int itemsPerProducer = 20_000;
        int threads = 3;
        var processed = new AtomicInteger();
        var allProcessed = new CountDownLatch(itemsPerProducer * threads);
        var loop = startLoop("taker", (List<Integer> batch) -> {
            processed.addAndGet(batch.size());
            batch.forEach(_ -> allProcessed.countDown());
        });
        var producers = new ArrayList<Thread>();
        for (int i = 0; i < threads; i++) {
            producers.add(Thread.ofPlatform().start(() -> {
                for (int n = 0; n < itemsPerProducer; n++) {
                    loop.offer(n);
                    if (n % 50 == 0) {
                        LockSupport.parkNanos(1_000); // so that the loop parks now and then
                    }
                }
            }));
        }
        for (var producer : producers) {
            producer.join();
        }
        assertThat(allProcessed.await(30, TimeUnit.SECONDS))
                .as("%s of %s worked off", processed, itemsPerProducer * threads)
                .isTrue();
    }

    @Test
    void twoLoopsThatWakeEachOtherNeverBothSleep() throws Exception {
        int rounds = 20_000;
        var finalCount = new CompletableFuture<Integer>();
        var pingLoop = new AtomicReference<Loop<Integer>>();
        var pongLoop = startLoop(
                "back",
                (List<Integer> batch) -> batch.forEach(n -> pingLoop.get().offer(n + 1)));
        pingLoop.set(startLoop(
                "there",
                (List<Integer> batch) -> batch.forEach(n -> {
                    if (n >= rounds) {
                        finalCount.complete(n);
                    } else {
                        pongLoop.offer(n + 1);
                    }
                })));
        pingLoop.get().offer(0);
        assertThat(finalCount.get(30, TimeUnit.SECONDS)).isEqualTo(rounds);
    }

    @Test
    void itemsOfOneProducerAreProcessedInOrder() throws Exception {
        var processed = new ArrayList<Integer>();
        var allProcessed = new CountDownLatch(1000);
        var loop = startLoop(
                "taker",
                (List<Integer> batch) -> batch.forEach(n -> {
                    processed.add(n);
                    allProcessed.countDown();
                }));
        for (int n = 0; n < 1000; n++) {
            loop.offer(n);
        }
        assertThat(allProcessed.await(30, TimeUnit.SECONDS)).isTrue();
        assertThat(processed).isSorted().hasSize(1000);
    }

    @Test
    void longBatchRunsOverdueWakeUpsBeforeItEnds() throws Exception {
        var woken = new CountDownLatch(1);
        var otherLoop = startLoop("other", (List<String> batch) -> woken.countDown());
        var wokeInTime = new CompletableFuture<Boolean>();
        var busyLoop = startLoop("busy", (List<String> batch) -> {
            otherLoop.offer("first");
            var deadlineNanos = System.nanoTime() + Duration.ofSeconds(30).toNanos();
            while (!woken.await(1, TimeUnit.MILLISECONDS) && System.nanoTime() < deadlineNanos) {
                otherLoop.offer("again");
            }
            wokeInTime.complete(woken.getCount() == 0);
        });
        busyLoop.offer("go");
        assertThat(wokeInTime.get(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void anotherThreadCanRunOverdueWakeUpsOfABlockedLoop() throws Exception {
        var woken = new CompletableFuture<String>();
        var otherLoop = startLoop("other", (List<String> batch) -> woken.complete(batch.getFirst()));
        var busyLoop = startLoop("busy", (List<String> batch) -> {
            otherLoop.offer("this");
            woken.get(60, TimeUnit.SECONDS);
        });
        busyLoop.offer("go");
        while (!woken.isDone()) {
            busyLoop.runOverdueActions(); // as the scheduler does
            LockSupport.parkNanos(1_000_000);
        }
        assertThat(woken).isCompletedWithValue("this");
    }

    @Test
    void loopCanStopAnotherParkedLoop() throws Exception {
        var idleLoop = startLoop("resting", (List<String> batch) -> {});
        var stopped = new CompletableFuture<String>();
        var stopperLoop = startLoop("stopping", (List<String> batch) -> {
            idleLoop.stop();
            stopped.complete("stopped");
        });
        stopperLoop.offer("go");
        assertThat(stopped.get(30, TimeUnit.SECONDS)).isEqualTo("stopped");
    }

    @Test
    void handlerExceptionIsReportedAsFatal() throws Exception {
        var reportedError = new CompletableFuture<Throwable>();
        var loop = new Loop<String>("breaking", reportedError::complete);
        loop.setHandler(batch -> {
            throw new IllegalStateException("broken by " + batch);
        });
        loop.start();
        loop.offer("this");
        assertThat(reportedError.get(30, TimeUnit.SECONDS)).hasMessage("broken by [this]");
        loop.stop();
    }

    @Test
    void handlerFailureIsReportedEvenIfADeferredActionThrows() throws Exception {
        var reportedError = new CompletableFuture<Throwable>();
        var loop = new Loop<String>("breaking", reportedError::complete);
        loop.setHandler(batch -> {
            if (Thread.currentThread() instanceof BatchScope batchScope) {
                batchScope.deferToBatchEnd(() -> {
                    throw new IllegalStateException("put off by " + batch);
                });
            }
            throw new IllegalStateException("broken by " + batch);
        });
        loop.start();
        loop.offer("this");
        assertThat(reportedError).succeedsWithin(30, TimeUnit.SECONDS);
        loop.stop();
    }

    /// Starts a non-blocking loop and waits until its thread is parked.
    private Loop<Integer> startNonBlocking(Loop.BatchHandler<Integer> handler) throws Exception {
        var loopThread = new CompletableFuture<Thread>();
        var loop = Loop.<Integer>nonBlocking("consumer", fatalError::set);
        loop.setHandler(batch -> {
            if (!loopThread.complete(Thread.currentThread())) {
                handler.handle(batch);
            }
        });
        loop.offer(0);
        loop.start();
        startedLoops.add(loop);
        var thread = loopThread.get(30, TimeUnit.SECONDS);
        while (thread.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        return loop;
    }

    @Test
    void aProducerProcessesASmallBatchOfANonBlockingLoopAfterItsOwn() throws Exception {
        var handlerRun = new CompletableFuture<String>();
        var producing = new AtomicInteger();
        var consumer = startNonBlocking(
                batch -> handlerRun.complete(Thread.currentThread().getName() + batch + producing));
        startLoop("producer", (List<Integer> _) -> {
                    producing.set(1);
                    consumer.offer(1);
                    producing.set(0);
                })
                .offer(0);
        assertThat(handlerRun.get(30, TimeUnit.SECONDS)).isEqualTo("producer[1]0");
    }

    @Test
    void anOverdueWakeUpDoesNotRunTheHandlerInsideTheProducersBatch() throws Exception {
        var handlerRun = new CompletableFuture<String>();
        var consumer =
                startNonBlocking(_ -> handlerRun.complete(Thread.currentThread().getName()));
        startLoop("producer", (List<Integer> _) -> {
                    consumer.offer(1);
                    Thread.sleep(5);
                    consumer.offer(2);
                    handlerRun.get(30, TimeUnit.SECONDS);
                })
                .offer(0);
        assertThat(handlerRun.get(30, TimeUnit.SECONDS)).isEqualTo("consumer");
    }

    @Test
    void aFailureOnTheProducersThreadStopsOnlyTheLoopThatFailed() throws Exception {
        var failure = new IllegalStateException("broken");
        var batches = new AtomicInteger();
        var consumer = startNonBlocking(_ -> {
            batches.incrementAndGet();
            throw failure;
        });
        var produced = new Semaphore(0);
        var producer = startLoop("producer", (List<Integer> _) -> {
            consumer.offer(1);
            produced.release();
        });
        for (int i = 0; i < 3; i++) {
            producer.offer(i);
            produced.acquire();
        }
        assertThat(batches).hasValue(1);
        assertThat(fatalError).hasValue(failure);
        fatalError.set(null);
    }

    @Test
    void stopWaitsForABatchOnAProducersThread() throws Exception {
        var entered = new CountDownLatch(1);
        var finished = new AtomicInteger();
        var consumer = startNonBlocking(_ -> {
            entered.countDown();
            Thread.sleep(200);
            finished.incrementAndGet();
        });
        startLoop("producer", (List<Integer> _) -> consumer.offer(1)).offer(0);
        entered.await();
        consumer.stop();
        assertThat(finished).hasValue(1);
    }

    @Test
    void batchesOfANonBlockingLoopNeverOverlapAndNoneIsLost() throws Exception {
        int itemsPerProducer = 20_000;
        var activeHandlers = new AtomicInteger();
        var allProcessed = new CountDownLatch(3 * itemsPerProducer);
        var consumer = startNonBlocking(batch -> {
            assertThat(activeHandlers.incrementAndGet()).isEqualTo(1);
            batch.forEach(_ -> allProcessed.countDown());
            activeHandlers.decrementAndGet();
        });
        for (int i = 0; i < 3; i++) {
            var self = new AtomicReference<Loop<Integer>>();
            self.set(startLoop("producer", (List<Integer> batch) -> {
                consumer.offer(1);
                if (batch.getFirst() < itemsPerProducer) {
                    self.get().offer(batch.getFirst() + 1);
                }
            }));
            self.get().offer(1);
        }
        assertThat(allProcessed.await(30, TimeUnit.SECONDS)).isTrue();
    }
}
