package dev.cetera.client.concurrency;

import org.jspecify.annotations.Nullable;

/// Runs a task on a thread of its own during each term of one [LeaderLatch]. Confined to that latch's callbacks.
final class LeaderTask implements LeaderLatch.Listener {
    private static final System.Logger LOG = System.getLogger("dev.cetera.client");

    private final LeaderLatch.Task task;
    private @Nullable Thread thread;
    private volatile boolean isRevoked;
    private volatile boolean hasFailed;

    LeaderTask(LeaderLatch.Task task) {
        this.task = task;
    }

    /// Returns an instance for a further latch.
    LeaderTask copy() {
        return new LeaderTask(task);
    }

    @Override
    public void onElected(Election.Leadership leadership) {
        isRevoked = false;
        var started = new Thread(() -> LeaderLatch.asCallback(() -> run(leadership)), "cetera-leader");
        started.setDaemon(true);
        started.start();
        thread = started;
    }

    private void run(Election.Leadership leadership) {
        try {
            task.run(leadership);
        } catch (Throwable e) {
            if (!isRevoked) {
                hasFailed = true;
                LOG.log(System.Logger.Level.ERROR, "the task of the leader " + leadership.key() + " has failed", e);
            }
        }
        // After a revocation the latch decides: a leader whose lease was only at risk keeps its key.
        if (!isRevoked) {
            leadership.resignAsync();
        }
    }

    /// Returns whether the task has thrown since the last call, other than for a revocation.
    boolean takeFailure() {
        boolean result = hasFailed;
        hasFailed = false;
        return result;
    }

    @Override
    public void onRevoked() {
        var running = thread;
        thread = null;
        if (running == null) {
            return;
        }
        isRevoked = true;
        running.interrupt();
        boolean wasInterrupted = false;
        while (running.isAlive()) {
            try {
                running.join();
            } catch (InterruptedException e) {
                wasInterrupted = true;
            }
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
