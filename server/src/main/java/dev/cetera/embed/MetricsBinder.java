package dev.cetera.embed;

import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.mvcc.Store;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.raft.PendingProposals;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.rpc.watch.WatchLoop;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.Supplier;

/// Connects the metrics that are read at each scrape, and those of the change feed, to their sources. Thread-safe.
record MetricsBinder(Metrics metrics) {
    private static final RangeQuery NUMBER_OF_KEYS =
            RangeQuery.between(new byte[1], new byte[1]).countOnly();

    /// Counts the changes made by one entry.
    void count(Changes changes) {
        if (changes.events().size() > 1) {
            metrics.mvcc.txns.increment();
        }
        for (var event : changes.events()) {
            if (event.type() == Event.Type.PUT) {
                metrics.mvcc.puts.increment();
                metrics.mvcc.putBytes.add(event.kv().contentBytes());
            } else {
                metrics.mvcc.deletes.increment();
            }
        }
    }

    /// Registers the metrics that are evaluated at scrape time.
    void bind(Engine engine, WatchLoop watches) {
        var config = engine.state().config();
        var backend = engine.machine().backend();
        var store = engine.machine().store();
        var proposer = engine.proposer();
        metrics.server.proposalsCommitted.follow(() -> engine.state().status().commit());
        metrics.server.proposalsApplied.follow(engine.state()::appliedIndex);
        metrics.server.proposalsPending.follow(engine::proposalsWaiting);
        metrics.server.quotaBytes.set((double) config.shownQuotaBytes());
        metrics.disk.walWriteBytes.follow(engine::walBytesWritten);
        backend.observeCommits(phases -> {
            metrics.disk.commitRebalance.observeNanos(phases.rebalanceNanos());
            metrics.disk.commitSpill.observeNanos(phases.spillNanos());
            metrics.disk.commitWrite.observeNanos(phases.writeNanos());
        });
        metrics.files.followDirectory("data", config.dataDir());
        if (config.walDir() != null) {
            metrics.files.followDirectory("wal", config.logDir());
        }
        metrics.mvcc.backendBytes.follow(backend::size);
        metrics.mvcc.backendBytesInUse.follow(backend::sizeInUse);
        metrics.mvcc.compactRevision.follow(() -> store.view().compactRevision());
        metrics.mvcc.openReadTransactions.follow(backend::openReadTransactions);
        metrics.mvcc.keys.follow(() -> keys(store));
        metrics.mvcc.watchStreams.follow(() -> watches.turns().counters().streams());
        metrics.mvcc.watchers.follow(() -> watches.turns().counters().watchers());
        metrics.mvcc.events.follow(() -> watches.turns().counters().events());
        metrics.mvcc.slowWatchers.follow(() -> watches.turns().counters().slowWatchers());
        var sorts = engine.sortMemory();
        metrics.memory.follow("sorts", sorts.limitBytes(), sorts::usedBytes, sorts::refusals);
        var state = engine.machine().memory();
        metrics.memory.follow("state", state.maxBytes(), state::usedBytes, proposer.growth()::refusals);
        metrics.memory.follow(
                "proposals", PendingProposals.MAX_WAITING_BYTES, proposer.requests()::bytes, proposer::backlogRefusals);
        var watch = watches.turns().memory();
        metrics.memory.follow(
                "watchers",
                watch.watcherLimitBytes(),
                watches.turns().counters()::watcherBytes,
                watch::watcherRefusals);
        metrics.memory.follow("events", watch.eventLimitBytes(), watch::eventBytes, watch::evictions);
    }

    /// Exports how far the member has caught up.
    void bind(CatchUpProgress progress) {
        Supplier<Optional<CatchUpProgress.State>> state = () -> Optional.ofNullable(progress.current());
        metrics.catchUp.progress.follow(
                () -> state.get().map(CatchUpProgress.State::fraction).orElse(1.0));
        metrics.catchUp.remainingSeconds.follow(
                () -> state.get().map(CatchUpProgress.State::secondsLeft).orElse(0L));
        for (var phase : CatchUpProgress.Phase.values()) {
            metrics.catchUp.followPhase(
                    phase.label(),
                    () -> state.get().filter(now -> now.phase() == phase).isPresent() ? 1 : 0);
        }
    }

    /// Returns the number of keys, which the index provides without a scan.
    private static double keys(Store store) {
        try {
            return store.range(NUMBER_OF_KEYS) instanceof Outcome.Done<RangeResult>(var found)
                    ? found.count()
                    : Double.NaN;
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
