package dev.cetera.lab.clientbench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/// Measures one client in a fresh JVM. The arguments are the client's name, the endpoint and the run's seconds.
/// Each line of output has a figure's name, direction and value, separated by tabs. Confined to the main thread.
final class ClientRun {
    static final int PUTS_IN_FLIGHT = 64;
    static final int VALUE_BYTES = 256;
    static final int WATCHES = 100;

    /// The puts whose events all arrive before the next puts start, so that no backlog outlasts a phase.
    private static final int PUTS_PER_ROUND = 16;

    private static final byte[] VALUE = new byte[VALUE_BYTES];
    private static final byte[] WATCHED_KEY = "watched".getBytes(UTF_8);

    private final MeasuredClient client;
    private final ArrayDeque<CompletableFuture<?>> inFlight = new ArrayDeque<>();
    private final Semaphore completedRounds = new Semaphore(0);

    private interface Load {
        /// Runs until the [System#nanoTime] `deadline`, and returns the number of completed operations.
        long runUntil(long deadline) throws InterruptedException;
    }

    private ClientRun(MeasuredClient client) {
        this.client = client;
    }

    static void main(String[] arguments) throws Exception {
        // jetcd's threads would keep the JVM alive after a failure.
        Thread.currentThread().setUncaughtExceptionHandler((_, e) -> {
            e.printStackTrace();
            System.exit(1);
        });
        long start = System.nanoTime();
        var client = MeasuredClient.connect(arguments[0], arguments[1]);
        client.put(WATCHED_KEY, VALUE).join();
        print("Time to the first response, ms", (System.nanoTime() - start) / 1e6);

        double nanos = Double.parseDouble(arguments[2]) * 1e9;
        var run = new ClientRun(client);
        measure("Puts/s", "CPU time per put, microseconds", nanos * 2 / 3, run::put);
        run.openWatches();
        measure("Watch events/s", "CPU time per event, microseconds", nanos / 3, run::deliverEvents);
        print("Peak threads of the JVM", ManagementFactory.getThreadMXBean().getPeakThreadCount());

        System.exit(0);
    }

    /// Warms up for two thirds of the time. The CPU time is that of the process, with its compilers and collector.
    private static void measure(String rate, String cost, double nanos, Load load) throws InterruptedException {
        load.runUntil(System.nanoTime() + (long) (nanos * 2 / 3));
        long cpuBefore = cpuNanos();
        long start = System.nanoTime();
        double count = (double) load.runUntil(start + (long) (nanos / 3));
        double seconds = (System.nanoTime() - start) / 1e9;
        double cpuMicros = (cpuNanos() - cpuBefore) / 1e3;
        print(rate, count / seconds);
        print(cost, cpuMicros / count);
    }

    private long put(long deadline) {
        long count = 0;
        while (deadline - System.nanoTime() > 0) {
            awaitPuts(PUTS_IN_FLIGHT - 1);
            inFlight.add(client.put(("key/" + count++ % 1000).getBytes(UTF_8), VALUE));
        }
        awaitPuts(0);
        return count;
    }

    private void openWatches() throws Exception {
        var events = new AtomicLong();
        for (int i = 0; i < WATCHES; i++) {
            var created = client.watch(WATCHED_KEY, count -> {
                if (count > 0 && events.addAndGet(count) % (WATCHES * PUTS_PER_ROUND) == 0) {
                    completedRounds.release();
                }
            });
            created.get();
        }
    }

    private long deliverEvents(long deadline) throws InterruptedException {
        long count = 0;
        while (deadline - System.nanoTime() > 0) {
            for (int i = 0; i < PUTS_PER_ROUND; i++) {
                inFlight.add(client.put(WATCHED_KEY, VALUE));
            }
            awaitPuts(0);
            completedRounds.acquire();
            count += WATCHES * PUTS_PER_ROUND;
        }
        return count;
    }

    private void awaitPuts(int remaining) {
        while (inFlight.size() > remaining) {
            inFlight.remove().join();
        }
    }

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    private static void print(String figure, double value) {
        System.out.println(figure + "\t" + value);
    }
}
