package dev.cetera.lab.sim.host;

import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.SimThread;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host.Stage;
import dev.cetera.node.engine.Timers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.EnumSet;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Decides when the loops, timers and background tasks of a [Host]'s member run, including the pauses and stalls that
/// faults cause. Confined to the simulation thread.
public final class HostScheduler {
    private static final Stage[] STAGES = Stage.values();

    private final Host host;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;

    /// The stages that are already scheduled.
    private final Set<Stage> scheduledStages = EnumSet.noneOf(Stage.class);

    private long pausedUntil;

    /// The time until which deferred events wait, even if the pause was cut short.
    private long deferredUntil;

    private long walStalledUntil;
    private long backendStalledUntil;
    private long slowUntil;
    private long busyUntil;

    /// Whether the member pauses for a long time between compaction batches.
    private boolean slowCompactions;

    private int crashInDefragmentation;
    private @Nullable String currentMethod;
    private @Nullable SimThread simThread;
    private int lockWaits;

    /// The last thread that was started for a commit which waits for the WAL.
    private @Nullable SimThread blockedCommit;

    HostScheduler(Host host, EventQueue eventQueue, Trace trace, Random random) {
        this.host = host;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
    }

    /// Forgets the pauses and the scheduled stages of the previous incarnation.
    void reset() {
        endPause();
        deferredUntil = 0;
        busyUntil = 0;
        scheduledStages.clear();
    }

    void endPause() {
        pausedUntil = 0;
    }

    public boolean isPaused() {
        return eventQueue.now() < pausedUntil;
    }

    /// Returns the time until which a pause held back events, or 0 if there was no pause.
    public long awakeSince() {
        return deferredUntil;
    }

    /// Suspends the member for a while. The deferred events run when it resumes.
    public void pause(long nanos) {
        trace.add(host.name, "is paused");
        pausedUntil = eventQueue.now() + nanos;
        deferredUntil = Math.max(deferredUntil, pausedUntil);
    }

    /// Stalls WAL and backend writes for a while.
    public void stallDisk(long nanos) {
        stallWal(nanos);
        stallBackend(nanos);
    }

    public void stallWal(long nanos) {
        trace.add(host.name, "has a stalled WAL");
        walStalledUntil = eventQueue.now() + nanos;
    }

    public void stallBackend(long nanos) {
        trace.add(host.name, "has a stalled backend");
        backendStalledUntil = eventQueue.now() + nanos;
    }

    public boolean hadSlowWalSince(long nanos) {
        return isWalStalled() || Math.max(walStalledUntil, slowUntil) > Math.max(nanos, 0);
    }

    boolean isWalStalled() {
        return eventQueue.now() < walStalledUntil || host.diskConditions.delays(Stage.WAL);
    }

    public void slowDownDisk(long nanos) {
        trace.add(host.name, "has a slow disk");
        slowUntil = eventQueue.now() + nanos;
    }

    /// Stalls the apply loop for a while, as a slow entry would.
    public void stallApply(long nanos) {
        trace.add(host.name, "is busy");
        busyUntil = eventQueue.now() + nanos;
    }

    /// Slows compactions until the faults end.
    public void slowDownCompactions() {
        slowCompactions = true;
    }

    /// Cuts the power at the given disk operation of the next defragmentation, if it gets that far.
    public void failInDefragmentation(int operations) {
        crashInDefragmentation = operations;
    }

    void heal() {
        crashInDefragmentation = 0;
        pausedUntil = Math.min(pausedUntil, eventQueue.now());
        walStalledUntil = Math.min(walStalledUntil, eventQueue.now());
        backendStalledUntil = Math.min(backendStalledUntil, eventQueue.now());
        slowUntil = Math.min(slowUntil, eventQueue.now());
        busyUntil = Math.min(busyUntil, eventQueue.now());
        slowCompactions = false;
    }

    /// Returns a random pause between two compaction batches.
    long compactionPause() {
        return (slowCompactions ? 300 + random.nextInt(2_000) : 5 + random.nextInt(20)) * EventQueue.MILLISECOND;
    }

    // Background tasks

    /// Returns the executors of the current incarnation.
    SimServices.Executors executors() {
        return new Executors(host.incarnation());
    }

    void setCurrentMethod(@Nullable String method) {
        currentMethod = method;
    }

    boolean hasLongWork() {
        return simThread != null;
    }

    /// Removes the background thread without ending it. The caller passes it to [#finish].
    @Nullable
    SimThread detachLongWork() {
        var detached = simThread;
        simThread = null;
        return detached;
    }

    void finish(@Nullable SimThread detached) {
        simThread = detached;
        finishBackgroundWork();
    }

    /// Ends the member's background thread, if it has one.
    public void finishBackgroundWork() {
        host.diskConditions.finishBatches();
        if (simThread != null) {
            lockWaits += simThread.lockWaits();
            simThread.finish();
            simThread = null;
        }
    }

    /// Returns how often one of the member's loops waited for a lock held by long-running work.
    public int lockWaits() {
        return lockWaits;
    }

    // Loops

    /// Schedules an action for the given incarnation. It is dropped if that incarnation has ended, and deferred
    /// while the member is paused.
    void schedule(int incarnation, long delayNanos, EventQueue.Action action) {
        eventQueue.schedule(
                delayNanos,
                () -> runIfAlive(incarnation, () -> {
                    action.run();
                    if (incarnation == host.incarnation() && host.isUp()) {
                        wake();
                    }
                }));
    }

    /// Like [#schedule], but runs the action immediately.
    ///
    /// @return false if the incarnation had ended or ends during the action, which then may not have run
    public boolean runNow(int incarnation, EventQueue.Action action) throws Exception {
        runIfAlive(incarnation, () -> {
            action.run();
            wake();
        });
        return incarnation == host.incarnation() && host.isUp();
    }

    private void runIfAlive(int incarnation, EventQueue.Action action) throws Exception {
        if (incarnation != host.incarnation() || !host.isRunning()) {
            return;
        }
        if (isPaused()) {
            eventQueue.scheduleAt(pausedUntil, () -> runIfAlive(incarnation, action));
            return;
        }
        try {
            action.run();
        } catch (SimulatedCrash | IOException | UncheckedIOException e) {
            host.faults.handleStop(e);
            return;
        }
        host.checkSyncs();
    }

    @FunctionalInterface
    interface PeriodicTask {
        void call(Timers timers);
    }

    /// Schedules a periodic task. Runs missed during a pause all happen when it ends. Members without clock drift
    /// run their tasks at the same instants.
    void schedulePeriodic(long localNanos, PeriodicTask periodicTask) {
        long period = host.clock.toSimNanos(localNanos);
        long first = host.clock.hasNoDrift() ? period - eventQueue.now() % period : random.nextLong(period);
        scheduleNextRun(host.incarnation(), eventQueue.now() + first, period, periodicTask);
    }

    private void scheduleNextRun(int incarnation, long dueNanos, long period, PeriodicTask periodicTask) {
        eventQueue.scheduleAt(
                dueNanos,
                () -> runIfAlive(incarnation, () -> {
                    scheduleNextRun(incarnation, dueNanos + period, period, periodicTask);
                    periodicTask.call(host.engine().timers());
                    wake();
                }));
    }

    /// Schedules all stages, because there may be new work.
    void wake() {
        for (var stage : STAGES) {
            wake(stage);
        }
    }

    private void wake(Stage stage) {
        if (scheduledStages.add(stage)) {
            int incarnation = host.incarnation();
            long stall = Math.max(0, stalledUntil(stage) - eventQueue.now());
            eventQueue.schedule(stall + delay(stage), () -> runIfAlive(incarnation, () -> runStage(stage)));
        }
    }

    private long stalledUntil(Stage stage) {
        return switch (stage) {
            case WAL, WAL_READ -> walStalledUntil;
            case BOLT -> backendStalledUntil;
            case APPLY -> busyUntil;
            case RAFT, WATCH -> 0;
        };
    }

    private long delay(Stage stage) {
        return switch (stage) {
            case RAFT -> random.nextInt(300) * EventQueue.MICROSECOND;
            case APPLY, WATCH -> random.nextInt(random.nextInt(20) == 0 ? 50_000 : 500) * EventQueue.MICROSECOND;
            case WAL, BOLT, WAL_READ -> {
                long baseDelay = (100 + random.nextInt(stage == Stage.BOLT ? 20_000 : 4_000)) * EventQueue.MICROSECOND;
                yield eventQueue.now() < slowUntil ? baseDelay * 50 : baseDelay;
            }
        };
    }

    private void runStage(Stage stage) throws Exception {
        scheduledStages.remove(stage);
        if (eventQueue.now() < stalledUntil(stage)) {
            wake();
        } else if (host.diskConditions.delays(stage)) {
            host.diskConditions.startBatch(stage);
        } else if (stage == Stage.BOLT && isCommitBlocked()) {
            wake(stage);
        } else if (host.runBatch(stage)) {
            if (stage == Stage.WATCH) {
                wake(stage);
            } else {
                host.onStep();
                wake();
            }
        }
    }

    /// Returns whether the committer waits for a stalled WAL. Its commit then runs on a thread of its own, and
    /// holds the backend's lock while the other loops continue.
    private boolean isCommitBlocked() {
        if (simThread != null && simThread == blockedCommit) {
            return true;
        }
        var backend = host.engine().machine().backend();
        if (!isWalStalled() || !host.engine().failover().barrier().isAhead(backend.consistentIndex())) {
            return false;
        }
        if (simThread == null) {
            host.countEvent("blocked commits");
            var thread = new SimThread(() -> {
                try {
                    backend.commit();
                } catch (IOException e) {
                    if (!(e instanceof DiskFullException) || !backend.isWritable()) {
                        throw new UncheckedIOException(e);
                    }
                }
            });
            simThread = thread;
            blockedCommit = thread;
            new Executors(host.incarnation()).stepLater(thread);
        }
        return true;
    }

    /// A member's executors for long-running work.
    private final class Executors implements SimServices.Executors {
        private final int incarnation;

        /// Runs a defragmentation on its own thread, so that other work contends for its locks.
        private void defragment(Runnable task) {
            if (simThread != null) {
                task.run(); // waits for the defragmentation in progress
                return;
            }
            if (crashInDefragmentation > 0) {
                host.faults.armDiskFault(Fault.CRASH, crashInDefragmentation);
                crashInDefragmentation = 0;
            }
            var thread = new SimThread(task);
            simThread = thread;
            stepLater(thread);
        }

        private void stepLater(SimThread thread) {
            schedule(
                    incarnation,
                    (20 + random.nextInt(random.nextInt(10) == 0 ? 50_000 : 1_000)) * EventQueue.MICROSECOND,
                    () -> {
                        if (thread.step()) {
                            stepLater(thread);
                        } else {
                            lockWaits += thread.lockWaits();
                            simThread = null;
                        }
                    });
        }

        Executors(int incarnation) {
            this.incarnation = incarnation;
        }

        @Override
        public void run(Runnable task) {
            SimThread.yieldPoint();
            boolean defragments = "Defragment".equals(currentMethod);
            schedule(
                    incarnation,
                    (50 + random.nextInt(random.nextInt(10) == 0 ? 200_000 : 2_000)) * EventQueue.MICROSECOND,
                    () -> {
                        if (defragments) {
                            defragment(task);
                        } else {
                            task.run();
                        }
                    });
        }

        @Override
        public boolean isQueueFull() {
            return random.nextInt(300) == 0;
        }

        @Override
        public boolean shouldDelayRead() {
            return random.nextInt(4) == 0;
        }

        @Override
        public void wakeWatchDispatcher() {
            if (incarnation == host.incarnation()) {
                wake(Stage.WATCH);
            }
        }
    }
}
