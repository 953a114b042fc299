package dev.cetera.node.runtime;

import static dev.cetera.node.runtime.ScanScheduler.FIRST_STEP_UNITS;
import static dev.cetera.node.runtime.ScanScheduler.INLINE_UNITS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.node.ScanExecutor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Runs one step at a time, and none until all scans are submitted, so that their order is deterministic.
@Timeout(60)
class ScanSchedulerTest {
    private static final int MAX_WAITING = 200;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ScanScheduler scheduler = new ScanScheduler(threads, 1, MAX_WAITING);
    private final Semaphore start = new Semaphore(0);
    private final Semaphore finished = new Semaphore(0);
    private final List<String> steps = new CopyOnWriteArrayList<>();
    private int submitted;
    private int openScans;
    private int maxOpenScans;

    ScanSchedulerTest() {
        scheduler.execute("first", false, _ -> start.acquireUninterruptibly());
    }

    @AfterEach
    void stop() {
        start.release();
        threads.shutdown();
    }

    private void submit(String connection, int stepCount) {
        scheduler.execute(connection, true, pacer -> {
            maxOpenScans = Math.max(maxOpenScans, ++openScans);
            try {
                for (int i = 0; i < stepCount; i++) {
                    pacer.onWork(i == 0 ? INLINE_UNITS + 1 : FIRST_STEP_UNITS);
                    steps.add(connection);
                }
                finished.release();
            } catch (ScanExecutor.RestartException _) {
                // It runs again later.
            } finally {
                openScans--;
            }
        });
        submitted++;
    }

    private void runAll() throws InterruptedException {
        start.release();
        finished.acquire(submitted);
    }

    @Test
    void veryShortScanRunsAtOnceWhileAllWorkersAreBusy() {
        scheduler.execute("small", true, pacer -> {
            pacer.onWork(INLINE_UNITS);
            steps.add("small");
        });
        assertThat(steps).containsExactly("small");
    }

    @Test
    void connectionsTakeTurnsHoweverManyScansEachHas() throws InterruptedException {
        for (int i = 0; i < 20; i++) {
            submit("many", 5);
        }
        submit("one", 3);
        runAll();
        assertThat(steps.lastIndexOf("one")).isLessThan(8);
        assertThat(maxOpenScans).isEqualTo(ScanScheduler.SLOTS_PER_CONNECTION + 1);
    }

    @Test
    void pausedScansAreBoundedAndAShortOneNeedsNoSlot() throws InterruptedException {
        for (int i = 0; i < 100; i++) {
            submit("long" + i, 5);
        }
        submit("short", 1);
        runAll();
        assertThat(steps.indexOf("short")).isEqualTo(100);
        assertThat(maxOpenScans).isEqualTo(ScanScheduler.RESTARTABLE_SLOTS + 1);
    }

    @Test
    void fullQueueRejectsOnlyConnectionsThatAreInIt() throws InterruptedException {
        for (int i = 0; i < MAX_WAITING; i++) {
            submit("many", 1);
        }
        assertThatThrownBy(() -> submit("many", 1)).isInstanceOf(RejectedExecutionException.class);
        submit("one", 1);
        runAll();
        assertThat(steps.indexOf("one")).isOne();
    }
}
