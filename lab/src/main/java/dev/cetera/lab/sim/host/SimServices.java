package dev.cetera.lab.sim.host;

import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.SimThread;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.request.LocalNode;
import dev.cetera.rpc.InProcessChannel;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.concurrency.ConcurrencyServices;
import dev.cetera.rpc.service.Services;
import dev.cetera.rpc.watch.WatchContext;
import dev.cetera.rpc.watch.WatchDispatcher;
import dev.cetera.rpc.watch.WatchFeed;
import dev.cetera.rpc.watch.WatchService;
import dev.cetera.watch.EventRing;
import io.grpc.HandlerRegistry;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/// The client-facing gRPC services of a simulated member. They are the production services with only their threads
/// replaced.
///
/// @param watchDispatcher the watch dispatcher, which the simulation must drive
public record SimServices(
        LocalNode localNode,
        BlockingExecutor blockingExecutor,
        WatchDispatcher watchDispatcher,
        HandlerRegistry services) {
    /// The work that a real process runs on other threads.
    interface Executors {
        void run(Runnable task);

        /// Returns whether the executor's queue is full.
        boolean isQueueFull();

        /// Returns whether a completed read is delayed before its response is sent.
        boolean shouldDelayRead();

        /// Signals that [SimServices#watchDispatcher] has work.
        void wakeWatchDispatcher();
    }

    /// Shared by all members, because the simulation never reads the metrics.
    public static final Metrics METRICS = new Metrics(Metrics.Detail.BASIC);

    private static final long ELECTION_NANOS = Host.TICK_MILLIS * Host.ELECTION_TICKS * EventQueue.MILLISECOND;

    static SimServices of(Engine engine, WatchFeed feed, SimLimits simLimits, TimeSource time, Executors executors) {
        var executor = new BlockingExecutor(
                task -> {
                    if (executors.isQueueFull()) {
                        throw new RejectedExecutionException();
                    }
                    executors.run(task);
                },
                error -> {
                    SimThread.yieldPoint(); // pending requests fail now
                    engine.shutdown().fail(error);
                });
        var localNode = new LocalNode(engine, executor);
        var watchContext = WatchContext.of(localNode);
        var watchDispatcher = feed.attach(
                engine.machine().store(),
                revision -> new EventRing(simLimits.ringRevisions(), 1 << 20, revision),
                watchContext,
                simLimits.watchLimits(),
                ELECTION_NANOS,
                new WatchDispatcher.Environment(time, executors::run, executors::wakeWatchDispatcher));
        // Disable the read timeout, which uses real time and would make runs nondeterministic.
        var limits = new RpcLimits(128, 1_500_000, simLimits.unreadBytes());
        var node = DelayingNode.of(localNode, executors);
        var services = new Services(
                node,
                limits,
                METRICS,
                List.of(new WatchService(watchDispatcher, limits, RequestInterceptor.NONE).definition()),
                executors::run);
        var inProcessChannel = new InProcessChannel();
        var registry = services.withServices(ConcurrencyServices.definitions(inProcessChannel), node, METRICS);
        inProcessChannel.serve(registry);
        return new SimServices(localNode, executor, watchDispatcher, registry);
    }
}
