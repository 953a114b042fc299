package dev.cetera.lab.sim;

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
/// @param watching the watch dispatcher, which the simulation must drive
record SimServices(LocalNode desk, BlockingExecutor longWork, WatchDispatcher watching, HandlerRegistry services) {
    /// The work that a real process runs on other threads.
    interface Executors {
        void run(Runnable task);

        /// Returns whether the executor's queue is full.
        boolean isCrowded();

        /// Returns whether a completed read is delayed before its response is sent.
        boolean isHeldUp();

        /// Signals that [SimServices#watching] has work.
        void watchesWait();
    }

    /// Shared by all members, because the simulation never reads the metrics.
    static final Metrics METRICS = new Metrics(Metrics.Detail.BASIC);

    private static final long ELECTION_NANOS = Host.TICK_MILLIS * Host.ELECTION_TICKS * EventQueue.MILLISECOND;

    static SimServices of(Engine engine, WatchFeed feed, SimLimits simLimits, TimeSource time, Executors executors) {
        var executor = new BlockingExecutor(
                task -> {
                    if (executors.isCrowded()) {
                        throw new RejectedExecutionException();
                    }
                    executors.run(task);
                },
                why -> {
                    SimThread.yieldPoint(); // pending requests fail now
                    engine.shutdown().fail(why);
                });
        var localNode = new LocalNode(engine, executor);
        var member = WatchContext.of(localNode);
        var watching = feed.join(
                engine.machine().store(),
                revision -> new EventRing(simLimits.ringRevisions(), 1 << 20, revision),
                member,
                simLimits.watchLimits(),
                ELECTION_NANOS,
                new WatchDispatcher.Environment(time, executors::run, executors::watchesWait));
        // Disable the read timeout, which uses real time and would make runs nondeterministic.
        var limits = new RpcLimits(128, 1_500_000, RpcLimits.FOR_EVER, simLimits.unreadBytes());
        var node = DelayingNode.of(localNode, executors);
        var services = new Services(
                node,
                limits,
                METRICS,
                List.of(new WatchService(watching, limits, RequestInterceptor.NONE).definition()),
                executors::run);
        var calls = new InProcessChannel();
        var all = services.and(ConcurrencyServices.definitions(calls), node, METRICS);
        calls.serve(all);
        return new SimServices(localNode, executor, watching, all);
    }
}
