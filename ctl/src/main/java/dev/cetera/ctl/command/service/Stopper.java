package dev.cetera.ctl.command.service;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.systemd.MemberProcess;
import dev.cetera.ctl.systemd.Unit;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Stops or restarts a unit, and ends its member's process before the lease expires. Confined to one thread.
///
/// systemd first stops the units that depend on this one, and the member serves them meanwhile. If they take too long,
/// the member is signalled directly.
record Stopper(Unit unit, Progress progress) {
    /// After SIGTERM, etcd transfers its leadership, and then refuses connections for 8 s. A client that renews a
    /// short lease at this member alone would lose it.
    private static final Duration ETCD_GRACE = Duration.ofSeconds(1);

    private static final Duration CETERA_GRACE = Duration.ofSeconds(10);
    private static final Duration MARGIN = Duration.ofSeconds(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private interface Job<T> {
        T queue() throws CommandException, InterruptedException;
    }

    /// Returns when the process has ended. systemd completes the restart.
    ///
    /// @throws CommandException if systemd refuses the job
    StartMonitor restart(@Nullable MemberProcess process, MoveLease lease)
            throws CommandException, InterruptedException {
        return end(process, lease, () -> {
            unit.queueRestart();
            return new StartMonitor(unit);
        });
    }

    /// Returns when the unit has stopped.
    void stop(@Nullable MemberProcess process, MoveLease lease) throws CommandException, InterruptedException {
        var job = end(process, lease, () -> {
            unit.queueStop();
            return unit.state().job();
        });
        for (var state = unit.state(); state.hasJob() && state.job().equals(job); state = unit.state()) {
            progress.waiting(unit + " is " + state.describe());
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private <T> T end(@Nullable MemberProcess process, MoveLease lease, Job<T> job)
            throws CommandException, InterruptedException {
        if (process == null) {
            return job.queue();
        }
        var handle = process.handle();
        if (!unit.state().signals(handle.pid())) {
            // It would outlast the stop, or get SIGKILL at once.
            var _ = handle.destroy();
            killAfterGrace(process, lease);
            return job.queue();
        }
        var result = job.queue();
        while (handle.isAlive() && !unit.state().hasSignalled()) {
            if (lease.remaining().compareTo(ETCD_GRACE.plus(MARGIN)) <= 0) {
                var _ = handle.destroy();
                break;
            }
            Thread.sleep(POLL_INTERVAL);
        }
        killAfterGrace(process, lease);
        return result;
    }

    private void killAfterGrace(MemberProcess process, MoveLease lease) throws InterruptedException {
        var grace = Stream.of(
                        process.isCetera() ? CETERA_GRACE : ETCD_GRACE,
                        lease.remaining().minus(MARGIN))
                .min(Comparator.naturalOrder())
                .orElseThrow();
        long deadline = System.nanoTime() + grace.toNanos();
        while (process.handle().isAlive()) {
            if (System.nanoTime() - deadline >= 0) {
                var _ = process.handle().destroyForcibly();
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }
}
