package dev.cetera.proxy.grpc.call;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// A thread that runs tasks in the order of submission, so that the state confined to it needs no locks. Its queue has
/// no limit of its own: each stream submits a bounded number of tasks, through flow control. A task that throws may
/// have left that state inconsistent, which is fatal. Tasks submitted after [#close] are dropped. Thread-safe.
public final class ProxyThread implements Executor, AutoCloseable {

    private final ScheduledThreadPoolExecutor executor;
    private final Consumer<Throwable> onFatalError;

    public ProxyThread(String name, Consumer<Throwable> onFatalError) {
        this.onFatalError = onFatalError;
        this.executor = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().name(name).daemon().factory(), new ThreadPoolExecutor.DiscardPolicy());
    }

    @Override
    public void execute(Runnable task) {
        schedule(task, Duration.ZERO);
    }

    public void schedule(Runnable task, Duration delay) {
        var _ = executor.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            if (executor.isShutdown()) {
                return; // the task used a connection or an event loop that was closed concurrently
            }
            onFatalError.accept(e);
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
