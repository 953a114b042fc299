package dev.cetera.embed;

import dev.cetera.cluster.Member;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
import dev.cetera.heap.HeapPlan;
import dev.cetera.memory.ClientMemory;
import dev.cetera.memory.MemoryBudget;
import dev.cetera.metrics.ClusterMetrics;
import dev.cetera.metrics.Metrics;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Event;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.mvcc.Store;
import dev.cetera.net.EventLoops;
import dev.cetera.node.Node;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.raft.PendingProposals;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.node.spi.CatchUpProgress;
import dev.cetera.peer.rafthttp.PeerTransport;
import dev.cetera.rpc.watch.WatchLoop;
import dev.cetera.version.PresentedRelease;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.Supplier;

/// Connects the metrics that are read at each scrape, and those of the change feed, to their sources. Thread-safe.
record MetricsBinder(Metrics metrics) {
    private static final RangeQuery KEY_COUNT_QUERY =
            RangeQuery.between(new byte[1], new byte[1]).countOnly();

    /// Counts the changes made by one entry.
    void countChanges(Changes changes) {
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
        metrics.server.proposalsCommitted.bind(() -> engine.state().status().commit());
        metrics.server.proposalsApplied.bind(engine.state()::appliedIndex);
        metrics.server.proposalsPending.bind(engine::proposalsWaiting);
        metrics.server.quotaBytes.set((double) config.reportedQuotaBytes());
        metrics.disk.walWriteBytes.bind(engine::walBytesWritten);
        metrics.failover.bindCutLinks(
                () -> engine.state().membership().members().stream()
                        .map(Member::id)
                        .toList(),
                id -> engine.state().health().current().cutLinks().contains(id));
        backend.setCommitObserver(phases -> {
            metrics.disk.commitRebalance.observeNanos(phases.rebalanceNanos());
            metrics.disk.commitSpill.observeNanos(phases.spillNanos());
            metrics.disk.commitWrite.observeNanos(phases.writeNanos());
        });
        metrics.files.bindDirectory("data", config.dataDir());
        if (config.walDir() != null) {
            metrics.files.bindDirectory("wal", config.effectiveWalDir());
        }
        metrics.mvcc.backendBytes.bind(backend::size);
        metrics.mvcc.backendBytesInUse.bind(backend::sizeInUse);
        metrics.mvcc.compactRevision.bind(() -> store.view().compactRevision());
        metrics.mvcc.openReadTransactions.bind(backend::openReadTransactions);
        metrics.mvcc.keys.bind(() -> keyCount(store));
        metrics.mvcc.watchStreams.bind(() -> watches.dispatcher().counters().streams());
        metrics.mvcc.watchers.bind(() -> watches.dispatcher().counters().watchers());
        metrics.mvcc.events.bind(() -> watches.dispatcher().counters().events());
        metrics.mvcc.slowWatchers.bind(() -> watches.dispatcher().counters().slowWatchers());
        var sorts = engine.sortMemory();
        metrics.memory.bindBudget("sorts", sorts.limitBytes(), sorts::usedBytes, sorts::refusals);
        var state = engine.machine().memory();
        metrics.memory.bindBudget("state", state.maxBytes(), state::usedBytes, proposer.growth()::refusals);
        metrics.memory.bindBudget(
                "proposals", PendingProposals.MAX_WAITING_BYTES, proposer.requests()::bytes, proposer::backlogRefusals);
        var watch = watches.dispatcher().memory();
        metrics.memory.bindBudget(
                "watchers",
                watch.watcherLimitBytes(),
                watches.dispatcher().counters()::watcherBytes,
                watch::watcherRefusals);
        metrics.memory.bindBudget("events", watch.eventLimitBytes(), watch::eventBytes, watch::evictions);
        metrics.memory.bindWaiters("events", watches.dispatcher()::waiterCount);
    }

    /// Exports how far the member has caught up.
    void bind(CatchUpProgress progress) {
        Supplier<Optional<CatchUpProgress.State>> state = () -> Optional.ofNullable(progress.current());
        metrics.catchUp.progress.bind(
                () -> state.get().map(CatchUpProgress.State::fraction).orElse(1.0));
        metrics.catchUp.remainingSeconds.bind(
                () -> state.get().map(CatchUpProgress.State::secondsLeft).orElse(0L));
        for (var phase : CatchUpProgress.Phase.values()) {
            metrics.catchUp.bindPhase(
                    phase.label(),
                    () -> state.get()
                                    .filter(current -> current.phase() == phase)
                                    .isPresent()
                            ? 1
                            : 0);
        }
    }

    /// Exports the state of the member in its cluster, and the memory of its connections.
    void bind(
            Node node,
            PresentedRelease release,
            Settings settings,
            EventLoops eventLoops,
            PeerTransport peerTransport) {
        metrics.server.bindRelease(release::reported);
        metrics.server.setMemberId(node.memberId());
        bind("requests", eventLoops.clientMemory().requests());
        bind("streams", eventLoops.clientMemory().streams());
        bind("buffered", eventLoops.clientMemory().buffered());
        bind("waiting", eventLoops.clientMemory().waiting());
        var unsent = eventLoops.unsentBudget();
        metrics.memory.bindBudget("unsent", ClientMemory.UNSENT_BYTES, unsent::usedBytes, unsent.refusals()::count);
        metrics.memory.bindBudget(
                "chunks", HeapPlan.CURRENT.bytes(HeapPlan.Budget.CHUNKS), unsent::chunkBytes, () -> 0);
        metrics.memory.bindWaiters("unsent", unsent::waiterCount);
        metrics.memory.bindWaiters("requests", eventLoops.clientMemory().requests()::waiterCount);
        var connections = eventLoops.limit();
        metrics.memory.bindBudget("connections", connections.limitBytes(), connections::usedBytes, connections::pauses);
        metrics.memory.bindPool(eventLoops.heapPool().limitBytes(), eventLoops.heapPool()::usedBytes);
        metrics.server.hasLeader.bind(() -> node.hasLeader() ? 1 : 0);
        metrics.learners.isLearner.bind(() -> node.isLearner() ? 1 : 0);
        metrics.server.isLeader.bind(() -> node.isLeader() ? 1 : 0);
        metrics.server.bindClusterVersion(() -> majorMinor(node.clusterVersion()));
        metrics.mvcc.currentRevision.bind(node::revision);
        metrics.v2.bindStoreStats(() -> node.v2().store().stats());
        metrics.server.authRevision.bind(node::authRevision);
        if (settings.get(MemberSetting.AUTOPILOT)) {
            for (var action : AutopilotAction.values()) {
                var _ = metrics.cluster.autopilotActions(action.label());
            }
        }
        Settings.gateStages()
                .forEach((name, stage) -> metrics.cluster.setFeatureGate(name, stage, settings.gate(name)));
        metrics.cluster.bind(
                node.memberId(),
                () -> node.members().stream().map(Member::id).toList(),
                peerId -> peerTransport.activeSince(peerId).isPresent(),
                () -> node.alarms().stream()
                        .map(alarm -> new ClusterMetrics.Alarm(
                                alarm.getMemberID(), alarm.getAlarm().name()))
                        .toList());
    }

    private void bind(String name, MemoryBudget budget) {
        metrics.memory.bindBudget(name, budget.limitBytes(), budget::usedBytes, budget::refusals);
    }

    /// Returns the major and minor version, such as `3.3` for `3.3.0`, or an empty string if the version is undecided.
    private static String majorMinor(String version) {
        int last = version.lastIndexOf('.');
        return last < 0 ? "" : version.substring(0, last);
    }

    /// Returns the number of keys, which the index provides without a scan.
    private static double keyCount(Store store) {
        try {
            return store.range(KEY_COUNT_QUERY) instanceof Outcome.Success<RangeResult>(var result)
                    ? result.count()
                    : Double.NaN;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
