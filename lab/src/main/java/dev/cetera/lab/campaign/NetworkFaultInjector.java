package dev.cetera.lab.campaign;

import dev.cetera.lab.cluster.Member;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Injects network faults one at a time, on its own thread, until it is closed.
final class NetworkFaultInjector implements AutoCloseable {
    private static final int MAX_PAUSE_MILLIS = 4000;

    private final FaultCluster faultCluster;
    private final EventLog eventLog;
    private final Random random;
    private final List<Fault> faults;
    private final Thread thread;
    private volatile @Nullable Throwable failure;

    /// Starts the injector's thread. `random` must not be shared with other threads.
    NetworkFaultInjector(FaultCluster faultCluster, EventLog eventLog, Random random, int electionMillis) {
        this.faultCluster = faultCluster;
        this.eventLog = eventLog;
        this.random = random;
        List<String> names =
                faultCluster.cluster().members().stream().map(Member::name).toList();
        this.faults = new NetworkFaults(faultCluster.network(), eventLog, names, random, electionMillis).all();
        this.thread = Thread.ofPlatform().name("network-faults").daemon().unstarted(this::run);
        thread.start();
    }

    private void run() {
        try {
            while (true) {
                TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
                inject(Fault.pickRandom(faults, random));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException e) {
            failure = e;
        }
    }

    private void inject(Fault fault) throws IOException, InterruptedException {
        faultCluster.networkLock().lockInterruptibly();
        try {
            eventLog.faultStarted(fault.name());
            fault.action().inject();
        } finally {
            eventLog.faultEnded(fault.name());
            faultCluster.networkLock().unlock();
        }
    }

    /// Stops the thread, ends the active fault and restores all links.
    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        faultCluster.network().heal();
        if (failure != null) {
            throw new IllegalStateException("network fault injection failed", failure);
        }
    }
}
