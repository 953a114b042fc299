package dev.cetera.embed;

import dev.cetera.cluster.Member;
import dev.cetera.config.MemberSetting;
import dev.cetera.config.Settings;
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

    /// Exports the state of the member in its cluster, and the memory of its connections.
    void bind(
            Node node,
            PresentedRelease release,
            Settings settings,
            EventLoops eventLoops,
            PeerTransport peerTransport) {
        metrics.server.release(release::reported);
        metrics.server.identify(node.memberId());
        bind("requests", eventLoops.clientMemory().requests());
        bind("streams", eventLoops.clientMemory().streams());
        bind("chunks", eventLoops.clientMemory().chunks());
        bind("waiting", eventLoops.clientMemory().waiting());
        var unsentRefusals = eventLoops.clientMemory().unsentRefusals();
        metrics.memory.follow("unsent", ClientMemory.UNSENT_BYTES, eventLoops.unsent()::get, unsentRefusals::count);
        var connections = eventLoops.limit();
        metrics.memory.follow("connections", connections.limitBytes(), connections::usedBytes, connections::pauses);
        metrics.memory.followPool(eventLoops.heapPool().limitBytes(), eventLoops.heapPool()::usedBytes);
        metrics.server.hasLeader.follow(() -> node.hasLeader() ? 1 : 0);
        metrics.learners.isLearner.follow(() -> node.isLearner() ? 1 : 0);
        metrics.server.isLeader.follow(() -> node.isLeader() ? 1 : 0);
        metrics.server.clusterVersion(() -> majorMinor(node.clusterVersion()));
        metrics.mvcc.currentRevision.follow(node::revision);
        metrics.v2.follow(() -> node.v2().store().stats());
        metrics.server.authRevision.follow(node::authRevision);
        if (settings.get(MemberSetting.AUTOPILOT)) {
            for (var action : AutopilotAction.values()) {
                var _ = metrics.cluster.autopilotActions(action.label());
            }
        }
        Settings.gateStages().forEach((name, stage) -> metrics.cluster.featureGate(name, stage, settings.gate(name)));
        metrics.cluster.follow(
                node.memberId(),
                () -> node.members().stream().map(Member::id).toList(),
                peerId -> peerTransport.activeSince(peerId).isPresent(),
                () -> node.alarms().stream()
                        .map(alarm -> new ClusterMetrics.Alarm(
                                alarm.getMemberID(), alarm.getAlarm().name()))
                        .toList());
    }

    private void bind(String name, MemoryBudget budget) {
        metrics.memory.follow(name, budget.limitBytes(), budget::usedBytes, budget::refusals);
    }

    /// Returns the major and minor version, such as `3.3` for `3.3.0`, or an empty string if the version is undecided.
    private static String majorMinor(String version) {
        int last = version.lastIndexOf('.');
        return last < 0 ? "" : version.substring(0, last);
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
