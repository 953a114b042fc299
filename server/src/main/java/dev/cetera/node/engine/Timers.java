package dev.cetera.node.engine;

import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.apply.Applier;
import dev.cetera.node.apply.Committer;
import dev.cetera.node.raft.InitialTickAdvance;
import dev.cetera.node.raft.RaftLogger;
import dev.cetera.node.raft.RaftLoop;
import dev.cetera.node.raft.WalWriter;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Role;
import java.util.concurrent.atomic.AtomicBoolean;

/// The entry points of all time-driven work. The owner of the [Engine] calls each at its interval. Thread-safe.
public final class Timers {
    private final Components components;
    private final MemberState state;
    private final Loops loops;
    private final TimeSource time;
    private final RaftTransport transport;
    private final InitialTickAdvance initialTickAdvance;

    /// Whether a tick is queued for the raft loop. Queuing a second one would make raft's timers run fast.
    private final AtomicBoolean tickQueued = new AtomicBoolean();

    private final AtomicBoolean tickMissed = new AtomicBoolean();

    Timers(Components components) {
        this.components = components;
        this.state = components.state;
        this.loops = components.loops;
        this.time = components.environment.time();
        this.transport = components.environment.transport();
        this.initialTickAdvance = new InitialTickAdvance(state.memberId(), state.config(), time.nanos());
    }

    /// Advances raft's clock; called every `tickMillis`. A tick is dropped while the previous one is still queued,
    /// so that ticks do not arrive in a burst after a stall.
    public void tick() {
        long now = time.nanos();
        loops.all().forEach(Loop::runOverdueActions);
        if (tickQueued.compareAndSet(false, true)) {
            loops.raft(new RaftLoop.Input.Tick(
                    initialTickAdvance.isActive() ? initialTicks(now) : 1, this::onTickProcessed));
        } else if (tickMissed.compareAndSet(false, true)) {
            RaftLogger.tickMissed();
        }
        var callers = components.formerMembers.recentCallers(now);
        components.environment.metrics().cluster.splitPeers.set(callers.size());
        state.health().setSplitPeers(callers);
        components.removalHandler.tick(now, state.status().role() == Role.LEADER);
        components.tasks.tick(now);
        state.health().tick();
        components.failover.survey().tick(components.failover.availability().state(), state.membership(), now);
        components.failover.availability().tick(now); // last, so that a stream that requires a leader gets etcd's error
    }

    private int initialTicks(long now) {
        var others = state.membership().members().stream()
                .filter(member -> member.id() != state.memberId())
                .toList();
        long activePeers = others.stream()
                .filter(member -> transport.receivesFrom(member.id()))
                .count();
        return initialTickAdvance.ticks(now, others.size(), activePeers);
    }

    private void onTickProcessed() {
        tickMissed.set(false);
        tickQueued.set(false);
    }

    /// Commits pending changes to the backend. Called every 100 ms.
    public void commit() {
        loops.bolt(new Committer.Task.Commit());
    }

    /// Like [#commit], but does not wake an idle committer, whose background work then waits for [#commit].
    public void commitIfBusy() {
        if (components.committer.isBusy()
                || state.appliedIndex() != state.machine().backend().committedIndex()) {
            commit();
        }
    }

    /// Resumes a compaction after the pause between two steps.
    public void continueCompaction() {
        loops.continueCompaction();
    }

    /// Deletes snapshot and WAL files beyond the retention limits. Called every 30 s.
    public void purge() {
        loops.bolt(new Committer.Task.Purge());
    }

    /// Expires timed-out requests, revokes expired leases, and publishes this member's attributes if necessary.
    /// Called every 500 ms.
    public void sweep() {
        long now = time.nanos();
        components.proposer.expire(
                now,
                components.timeoutClassifier::classify,
                components.environment.metrics().server.proposalsFailed::increment);
        components.reads.expire(now);
        components.transfers.expire(now);
        components.replayProgress.sample(state.status().commit(), state.appliedIndex());
        components.sortMemory.completeWaiters();
        components.environment.tokens().sweep();
        if (components.readiness.takeRetry(
                components.walEffects.newestSnapshot().index(), now)) {
            loops.apply(new Applier.Task.RetrySnapshot());
        }
        components.tasks.sweep(now);
        var _ = state.peerReleases().refresh();
        components.resumeApplying.run();
        for (var member : state.membership().members()) {
            if (member.id() != state.memberId() && !transport.receivesFrom(member.id())) {
                components.logRetention.recordPeerAbsent();
            }
        }
        if (components.walWriter.hasBufferedState()) {
            loops.wal(new WalWriter.Task.Flush());
        }
        components.verdict.storeIfNeeded();
        if (state.status().leader() != 0) {
            components.divergenceCheck.check();
        }
        if (state.divergence() != null && state.status().role() == Role.LEADER) {
            loops.raft(new RaftLoop.Input.StepDown());
        }
    }
}
