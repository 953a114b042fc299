package dev.cetera.lab.sim;

import dev.cetera.loop.Time;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.LongWork;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.request.Desk;
import dev.cetera.rpc.LocalCalls;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.rpc.concurrency.ConcurrencyServices;
import dev.cetera.rpc.service.Services;
import dev.cetera.rpc.watch.WatchFeed;
import dev.cetera.rpc.watch.WatchMember;
import dev.cetera.rpc.watch.WatchService;
import dev.cetera.rpc.watch.WatchTurns;
import dev.cetera.watch.EventRing;
import io.grpc.HandlerRegistry;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/// All that a member in the simulation serves to its clients: the same gRPC services as in a process, with
/// nothing but its threads exchanged.
///
/// @param watching to be turned
record Serving(Desk desk, LongWork longWork, WatchTurns watching, HandlerRegistry services) {
    /// What a process has other threads for.
    interface Elsewhere {
        void run(Runnable task);

        /// Whether too much waits there to take any more.
        boolean isCrowded();

        /// Whether whoever has just read something is held up before he answers.
        boolean isHeldUp();

        /// There is something to do for [Serving#watching].
        void watchesWait();
    }

    /// Nobody reads them.
    private static final Metrics METRICS = new Metrics(Metrics.Detail.BASIC);

    private static final long ELECTION_NANOS = Host.TICK_MILLIS * Host.ELECTION_TICKS * Timeline.MILLISECOND;

    static Serving of(Engine engine, WatchFeed feed, Habits habits, Time time, Elsewhere elsewhere) {
        var longWork = new LongWork(
                task -> {
                    if (elsewhere.isCrowded()) {
                        throw new RejectedExecutionException();
                    }
                    elsewhere.run(task);
                },
                why -> {
                    Strand.here(); // whoever waits for the member is told now
                    engine.fail(why);
                });
        var desk = new Desk(engine, longWork);
        var member = WatchMember.of(desk);
        var watching = feed.join(
                engine.machine().store(),
                revision -> new EventRing(habits.ringRevisions(), 1 << 20, revision),
                member,
                habits.watchLimits(),
                ELECTION_NANOS,
                new WatchTurns.Surroundings(time, elsewhere::run, elsewhere::watchesWait));
        // A client's time to read is real time, which no seed decides.
        var limits = new RpcLimits(128, 1_500_000, RpcLimits.FOR_EVER, habits.unreadBytes());
        var node = HeldUp.of(desk, elsewhere);
        var services = new Services(
                node, limits, METRICS, List.of(new WatchService(watching, limits).definition()), elsewhere::run);
        var calls = new LocalCalls();
        var all = services.and(ConcurrencyServices.definitions(calls), node, METRICS);
        calls.serve(all);
        return new Serving(desk, longWork, watching, all);
    }
}
