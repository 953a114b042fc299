package dev.cetera.node;

import dev.cetera.scan.ScanMeter;

/// Runs reads that may take long. Thread-safe.
@FunctionalInterface
public interface ScanExecutor {
    /// Thrown by a pacer through a restartable task, which must then return without any effect. It is run again later.
    final class RestartException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public RestartException() {
            super(null, null, false, false);
        }
    }

    @FunctionalInterface
    interface Task {
        /// Runs the task and reports its work to `pacer`, which pauses it while other tasks have their turn
        void run(ScanMeter.Listener pacer);
    }

    /// Runs a task. A short one that is restartable may run on the calling thread.
    ///
    /// @param connection see [CallOrigin]
    /// @throws java.util.concurrent.RejectedExecutionException if too many tasks wait
    void execute(Object connection, boolean restartable, Task task);
}
