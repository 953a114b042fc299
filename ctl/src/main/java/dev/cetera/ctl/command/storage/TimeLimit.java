package dev.cetera.ctl.command.storage;

import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import dev.cetera.ctl.session.Session;
import dev.cetera.golang.GoDuration;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/// Limits the total time that a command spends reading files, by interrupting its thread. As for `snapshot save`, only
/// a `--command-timeout` on the command line counts, because the default and the variable are meant for short calls.
/// Confined to the thread that runs the command.
final class TimeLimit {
    /// Work that ends with an exception when its thread is interrupted.
    interface Step<T> {
        T run() throws CommandException, IOException;
    }

    /// Zero for none.
    private final Duration timeout;

    private long spentNanos;

    TimeLimit(Session session) {
        this.timeout = session.flags().isSet("command-timeout") ? session.timeout() : Duration.ZERO;
    }

    <T> T run(Step<T> step) throws CommandException, IOException {
        if (!timeout.isPositive()) {
            return step.run();
        }
        var remaining = timeout.minusNanos(spentNanos);
        if (!remaining.isPositive()) {
            throw exceeded();
        }
        long startNanos = System.nanoTime();
        var worker = Thread.currentThread();
        var mayInterrupt = new Semaphore(1);
        var timer = Thread.ofPlatform().name("time limit").daemon().start(() -> {
            try {
                Thread.sleep(remaining);
                if (mayInterrupt.tryAcquire()) {
                    worker.interrupt();
                    mayInterrupt.release();
                }
            } catch (InterruptedException _) {
                // The step has ended in time.
            }
        });
        try {
            return step.run();
        } catch (IOException | RuntimeException e) {
            if (System.nanoTime() - startNanos >= remaining.toNanos()) {
                throw exceeded();
            }
            throw e;
        } finally {
            mayInterrupt.acquireUninterruptibly();
            timer.interrupt();
            var _ = Thread.interrupted();
            spentNanos += System.nanoTime() - startNanos;
        }
    }

    private CommandException exceeded() {
        return new CommandException(
                ExitCode.ERROR,
                "reading --from took longer than " + GoDuration.format(timeout) + "; raise or omit --command-timeout");
    }
}
