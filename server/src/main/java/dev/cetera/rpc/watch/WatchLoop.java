package dev.cetera.rpc.watch;

import dev.cetera.loop.BatchingThread;
import dev.cetera.loop.Parker;
import dev.cetera.loop.TimeSource;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/// Runs the watch threads. The "watch" thread drives the [WatchDispatcher], and a few "watch-past" threads read history
/// for watchers that are behind, one page at a time and in turn. Thread-safe.
public final class WatchLoop {
    private final WatchDispatcher dispatcher;
    private final Consumer<Throwable> onFatalError;
    private final ExecutorService historyReaders;
    private final Thread thread;
    private final Parker parker = new Parker();

    /// Creates the dispatcher and its threads, without starting them.
    ///
    /// @param dispatcherFactory creates the dispatcher from its environment
    /// @param onFatalError called once if the dispatcher fails, in which case the member must stop
    public WatchLoop(
            Function<WatchDispatcher.Environment, WatchDispatcher> dispatcherFactory,
            Consumer<Throwable> onFatalError) {
        this.onFatalError = onFatalError;
        this.historyReaders = Executors.newFixedThreadPool(
                WatchDispatcher.MAX_CONCURRENT_PAGES,
                Thread.ofPlatform().daemon(true).name("watch-past-", 0).factory());
        this.thread = new BatchingThread("watch", this::run);
        this.dispatcher = dispatcherFactory.apply(
                new WatchDispatcher.Environment(TimeSource.system(), historyReaders, parker::unparkAfterBatch));
    }

    public WatchDispatcher dispatcher() {
        return dispatcher;
    }

    public void start() {
        thread.start();
    }

    /// Ends every call with "server stopped" and waits for the threads to exit.
    public void stop() throws InterruptedException {
        dispatcher.stop();
        parker.unpark();
        if (thread.getState() != Thread.State.NEW && thread != Thread.currentThread()) {
            thread.join();
        }
        historyReaders.shutdown();
        historyReaders.awaitTermination(1, TimeUnit.MINUTES);
    }

    private void run(BatchingThread worker) {
        try {
            while (!dispatcher.isStopping()) {
                boolean didWork = dispatcher.runBatch();
                worker.endBatch();
                if (!didWork) {
                    parker.park(dispatcher::isIdle, dispatcher.idleWaitNanos());
                }
            }
            dispatcher.endAllCalls();
        } catch (Throwable e) {
            dispatcher.stop();
            onFatalError.accept(e);
        }
    }
}
