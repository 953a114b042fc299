package dev.cetera.junit;

/// Starts and joins this library's threads. Stateless.
final class Threads {
    private Threads() {}

    /// Returns a daemon thread that has not been started.
    static Thread daemon(String name, Runnable task) {
        var thread = new Thread(task, "cetera-junit-" + name);
        thread.setDaemon(true);
        return thread;
    }

    /// Waits even if the caller is interrupted, as by a test's timeout, because cleanup must finish. The interrupt is
    /// preserved.
    static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
