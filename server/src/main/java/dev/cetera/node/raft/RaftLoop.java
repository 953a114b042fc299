package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.MemberId;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.failover.Failover;
import dev.cetera.node.snapshot.LogRetention;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.Entry;
import dev.cetera.raft.Fetch;
import dev.cetera.raft.LogOutline;
import dev.cetera.raft.Message;
import dev.cetera.raft.Persisted;
import dev.cetera.raft.ProposalResult;
import dev.cetera.raft.Raft;
import dev.cetera.raft.Ready;
import dev.cetera.raft.RecoveredState;
import dev.cetera.raft.Role;
import dev.cetera.raft.Status;
import dev.cetera.raftpb.RaftCodec;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Feeds events to the raft state machine and carries out its output. It never touches the disk, so ticks continue
/// while a sync is stalled.
///
/// Confined to the "raft" loop. Other threads read its [RaftState].
public final class RaftLoop implements Loop.BatchHandler<RaftLoop.Input> {
    /// An event for the raft state machine.
    public sealed interface Input {
        /// One tick of the clock.
        ///
        /// @param tickCount the number of ticks, possibly 0, that this counts as while no leader is known; see
        ///     [InitialTickAdvance]
        /// @param onProcessed called when the loop processes the tick
        record Tick(int tickCount, Runnable onProcessed) implements Input {}

        /// Starts an election if this member is eligible.
        record Campaign() implements Input {}

        /// A peer message admitted by [InboundMessageFilter].
        record Received(Message message) implements Input {}

        /// A snapshot message whose database has been received. It is not subject to the queue limits.
        record SnapshotReceived(Message.InstallSnapshot message) implements Input {}

        /// The member list that a peer has sent for the [VoteGuard].
        record MemberList(long member, List<Member> members) implements Input {}

        record MemberListFailed(long member, String error) implements Input {}

        record Unreachable(long member) implements Input {}

        /// See [dev.cetera.node.spi.RaftReceiver#disconnected].
        record Disconnected(long member) implements Input {}

        record SnapshotDelivered(long member, boolean delivered) implements Input {}

        /// An encoded request to the state machine.
        ///
        /// @param requiredTerm the term that this member must lead for the request to be proposed; 0 for no
        ///     such condition
        record Propose(long requestId, byte[] data, long requiredTerm, long deadlineNanos) implements Input {}

        /// A proposal that is subject to backpressure: it waits while the backend is behind.
        record ThrottledWrite(Propose proposal) implements Input {}

        /// Signals that the backend or the key index has written changes, so that delayed writes may continue.
        record Flushed() implements Input {}

        record ProposeConfChange(ConfChange change, long deadlineNanos) implements Input {}

        /// A promotion, to be proposed only if this member leads and the learner has caught up with its log.
        record ProposePromotion(ConfChange change, long deadlineNanos) implements Input {}

        /// Requests a leadership transfer to `target`.
        record TransferLeader(long target) implements Input {}

        /// Requests a leadership transfer to any member that has a quorum without this one, if there is such a
        /// member.
        record StepDown() implements Input {}

        record Durable(Persisted receipt) implements Input {}

        record Fetched(Fetch fetch, List<Entry> entries) implements Input {}

        record FetchFailed(Fetch fetch, IOException cause) implements Input {}

        /// The entries in the WAL before the snapshot from which the member started, or null if there are none.
        record Scanned(@Nullable LogOutline olderEntries) implements Input {}

        record Applied(long index) implements Input {}

        record ConfChanged(ConfChange change) implements Input {}

        record Reconfigured(ConfChangeV2 change) implements Input {}

        /// Signals that reads are waiting in [LinearizableReads].
        record ReadRound() implements Input {}

        /// Signals that a snapshot covers the log up to `index`.
        record Compact(long index) implements Input {}

        /// Drops the applied entries up to `index`, so that a member that lacks any of them gets a snapshot
        /// instead.
        record Truncate(long index) implements Input {}
    }

    /// The raft loop's outputs to the rest of the member. No method blocks.
    public interface Effects {
        void send(List<Message> messages);

        /// Sends a follower a snapshot at or after the message's index. The result is reported through
        /// [Input.SnapshotDelivered].
        void sendSnapshot(Message.InstallSnapshot message);

        void write(Ready.Write write);

        void apply(List<Entry> entries);

        void read(WalReader.Task task);

        /// Reports what happens to the database that arrived with the snapshot at `index`.
        void receivedDatabaseSettled(long index, ReceivedDatabases.Disposition disposition);

        /// Reports that a proposal was dropped and will never be applied.
        void proposalDropped(long requestId, Refusal refusal);

        /// Reports that the precondition of a proposal does not hold. This does not count as a failed proposal.
        void proposalDeclined(long requestId, Refusal refusal);

        /// Reports that a proposal was appended, or forwarded to the leader, in `term`.
        void proposalSubmitted(long requestId, long term);

        /// Reports that unapplied proposals of earlier terms are probably lost; see [LostProposalDetector].
        void abandonBefore(long term);

        /// Reports a change of role, term or leader.
        void stateChanged(Status previous, Status current);
    }

    private final Raft raft;
    private final RaftState state;
    private final Effects effects;
    private final Failover failover;
    private final VoteGuard voteGuard;
    private final PendingProposals<?> requests;
    private final InboundMessageFilter inboundFilter;
    private final BooleanSupplier writesMustWait;
    private final LinearizableReads reads;
    private final LogRetention retention;
    private final RequestIdGenerator requestIds;
    private final TimeSource time;

    /// Whether a sole voter campaigns without waiting for the election timeout.
    private final boolean fastForward;

    private boolean loggedSingleNode;
    private boolean scanRequested;
    private final int electionTicks;
    private final long requestTimeoutNanos;
    private final LostProposalDetector lostProposalDetector = new LostProposalDetector();
    private final LostLogDetector lostLogDetector = new LostLogDetector();
    private final HeartbeatMonitor heartbeatMonitor;
    private final SoleVoterCommit soleVoterCommit;
    private final DeferredProposals<Input> deferredProposals = new DeferredProposals<>(this::release);

    /// Client writes and forwarded proposals that wait for the backend. One large delete puts it behind for a
    /// moment, which must not fail the next write.
    private final DeferredProposals<Input> delayedWrites = new DeferredProposals<>(this::reject);

    /// Writes not yet known to be durable, oldest first.
    private final ArrayDeque<Ready.Write> pendingWrites = new ArrayDeque<>();

    /// Batches sent to the applier and not yet known to be applied, oldest first.
    private final ArrayDeque<List<Entry>> unapplied = new ArrayDeque<>();

    /// The commit index when this leader became the only member; former members may have applied and acknowledged
    /// entries up to it. `Long.MAX_VALUE` while this member is not such a leader.
    private long soleMemberCommitIndex = Long.MAX_VALUE;

    public RaftLoop(
            Raft raft,
            RaftState state,
            Effects effects,
            Failover failover,
            VoteGuard voteGuard,
            PendingProposals<?> requests,
            InboundMessageFilter inboundFilter,
            BooleanSupplier writesMustWait,
            LinearizableReads reads,
            LogRetention retention,
            RequestIdGenerator requestIds,
            TimeSource time,
            MemberConfig config,
            Metrics metrics) {
        this.raft = raft;
        this.state = state;
        this.effects = effects;
        this.failover = failover;
        this.voteGuard = voteGuard;
        this.requests = requests;
        this.inboundFilter = inboundFilter;
        this.writesMustWait = writesMustWait;
        this.reads = reads;
        this.retention = retention;
        this.requestIds = requestIds;
        this.time = time;
        this.fastForward = config.fastForwardElection();
        this.electionTicks = config.electionTicks();
        this.requestTimeoutNanos = config.requestTimeoutNanos();
        this.heartbeatMonitor = new HeartbeatMonitor(config.tickMillis(), metrics);
        this.soleVoterCommit = new SoleVoterCommit(state.status.lastIndex());
        voteGuard.update(raft);
    }

    /// Logs raft's initial state with etcd's messages.
    public void logInitialState(RecoveredState recovered) {
        var current = raft.status();
        RaftLogger.initialState(current, recovered, raft.termAt(current.lastIndex()));
    }

    @Override
    public void handle(List<Input> batch) throws IOException {
        for (var input : batch) {
            step(input);
            voteGuard.update(raft);
        }
        failover.afterInputs(raft, inboundFilter.isCongested());
        resumeWrites();
        lostLogDetector.check(raft);
        retention.trim(raft);
        if (fastForward && isSoleVoterWithoutLeader(raft.status())) {
            if (!loggedSingleNode) {
                loggedSingleNode = true;
                InitialTickAdvance.logSingleNode(raft.status().id(), electionTicks);
            }
            RaftLogger.startingElection(raft.status());
            raft.campaign();
        }
        publishStatus();
        submitDeferred();
        requestReadIndexes();
        while (hasReady()) {
            handleReady(raft.ready());
            publishStatus();
            submitDeferred();
            requestReadIndexes();
        }
        inboundFilter.setBacklog(raft.backlogBytes());
        if (!scanRequested && raft.needsOlderEntries()) {
            scanRequested = true;
            effects.read(new WalReader.Task.StartScan());
        }
    }

    private boolean hasReady() {
        raft.pauseApply(retention.isApplierFull(inboundFilter.applyingBytes()));
        return raft.hasReady();
    }

    private void step(Input input) throws IOException {
        switch (input) {
            case Input.Tick(int tickCount, var onProcessed) -> {
                onProcessed.run();
                // Only a member of Cetera accepts a fence.
                raft.setLeaderPausesInSyncs(!failover.canFence(raft.status().leader()));
                int ticks = waitsForLeader(raft.status()) ? tickCount : 1;
                for (int i = 0; i < ticks && (i == 0 || waitsForLeader(raft.status())); i++) {
                    raft.tick();
                }
                deferredProposals.expire(time.nanos());
                delayedWrites.expire(time.nanos());
                lostProposalDetector.tick(raft, failover.forwardingTicks(), effects::abandonBefore);
                lostLogDetector.tick();
                voteGuard.tick(raft);
                failover.tick(raft);
            }
            case Input.Campaign() -> raft.campaign();
            case Input.Received received -> receive(received);
            case Input.SnapshotReceived(var message) -> restore(message);
            case Input.MemberList(long member, var members) -> {
                var held = voteGuard.onMemberList(member, members);
                if (held != null) {
                    stepMessage(held);
                }
            }
            case Input.MemberListFailed(long member, var error) -> voteGuard.onMemberListFailed(member, error);
            case Input.Unreachable(long member) -> raft.reportUnreachable(member);
            case Input.Disconnected(long member) -> failover.onDisconnected(raft, member);
            case Input.SnapshotDelivered(long member, boolean delivered) -> {
                if (delivered) {
                    raft.reportSnapshotSent(member);
                } else {
                    raft.reportSnapshotFailed(member);
                }
            }
            case Input.Propose proposal -> propose(proposal, proposal.deadlineNanos());
            case Input.ThrottledWrite(var proposal) -> write(proposal);
            case Input.ProposeConfChange proposal -> propose(proposal, proposal.deadlineNanos());
            case Input.ProposePromotion proposal -> propose(proposal, proposal.deadlineNanos());
            case Input.TransferLeader(long target) -> raft.transferLeader(target);
            case Input.StepDown() -> raft.stepDown();
            case Input.Durable(var receipt) -> onDurable(receipt);
            case Input.Fetched(var fetch, var entries) -> {
                if (!raft.onFetched(fetch, entries)) {
                    RaftLogger.fetchFailed(fetch, "it holds entries of another term");
                }
            }
            case Input.FetchFailed(var fetch, var cause) -> fetchFailed(fetch, cause);
            case Input.Scanned(var olderEntries) -> raft.addOlderEntries(olderEntries);
            case Input.Applied(long index) -> onApplied(index);
            case Input.ConfChanged(var change) -> raft.applyConfChange(change);
            case Input.ReadRound _, Input.Flushed _ -> {}
            case Input.Reconfigured(var change) -> raft.applyConfChange(change);
            case Input.Compact(long index) -> retention.compactAfterSnapshot(raft, index);
            case Input.Truncate(long index) -> retention.truncate(index);
        }
    }

    private void onDurable(Persisted receipt) {
        raft.onPersisted(receipt);
        failover.onDurable(receipt.sequence());
        while (!pendingWrites.isEmpty() && pendingWrites.element().token().sequence() <= receipt.sequence()) {
            inboundFilter.onDurable(pendingWrites.remove().entries());
        }
    }

    /// Stops the member if it cannot read entries that it has yet to apply.
    private void fetchFailed(Fetch fetch, IOException cause) throws IOException {
        if (!raft.onFetchFailed(fetch)) {
            throw cause;
        }
        if (fetch.peer() != Fetch.FOR_APPLY) {
            RaftLogger.fetchFailed(fetch, String.valueOf(cause.getMessage()));
        }
    }

    private void onApplied(long index) {
        raft.appliedTo(index);
        state.revocations.onApplied(index);
        while (!unapplied.isEmpty() && unapplied.element().getLast().index() <= index) {
            inboundFilter.onApplied(unapplied.remove());
        }
        // While a snapshot is being installed, the log starts after the applied index.
        if (index >= raft.firstIndex() - 1 && raft.termAt(index) > state.appliedTerm) {
            state.appliedTerm = raft.termAt(index);
            repeatLostProposals();
        }
    }

    private void repeatLostProposals() {
        var lost = requests.takeLost(state.appliedTerm);
        if (!lost.isEmpty()) {
            failover.onProposedAgain(lost.size(), state.appliedTerm);
            lost.forEach(this::write);
        }
    }

    private void restore(Message.InstallSnapshot message) {
        long index = message.snapshot().meta().index();
        boolean aheadOfCommit = raft.status().commit() < index;
        stepMessage(message);
        boolean accepted = aheadOfCommit && raft.firstIndex() == index + 1;
        if (accepted) {
            requests.forgetFences();
        }
        effects.receivedDatabaseSettled(
                index, accepted ? ReceivedDatabases.Disposition.ACCEPTED : ReceivedDatabases.Disposition.IGNORED);
    }

    private void receive(Input.Received received) {
        failover.onMessage(received.message());
        if (received.message() instanceof Message.Propose) {
            write(received);
        } else {
            stepMessage(received);
        }
    }

    private void stepMessage(Input.Received received) {
        release(received);
        stepMessage(failover.filter(received.message()));
    }

    private void stepMessage(Message message) {
        if (!voteGuard.admits(message)) {
            return;
        }
        if (message instanceof Message.TimeoutNow timeoutNow && timeoutNow.term() == state.status.term()) {
            RaftLogger.receivedTimeoutNow(raft.status(), timeoutNow.from());
        }
        var stepError = raft.step(message);
        lostLogDetector.onStepped(message, stepError);
        if (stepError != null) {
            inboundFilter.recordInvalid(stepError.reason() + MemberId.text(stepError.from()), stepError.text());
        }
    }

    // Proposals

    /// Proposes a write, or delays it for at most half of the request timeout. After that, a local write is
    /// rejected while its client still waits. A forwarded one is dropped, because raft has no response to a
    /// proposal.
    private void write(Input proposal) {
        boolean isRelayed = proposal instanceof Input.Received && state.status.role() != Role.LEADER;
        if (isRelayed || (delayedWrites.isEmpty() && !writesMustWait.getAsBoolean())) {
            admit(proposal);
        } else {
            delayedWrites.add(proposal, time.nanos() + requestTimeoutNanos / 2);
        }
    }

    private void resumeWrites() {
        if (!delayedWrites.isEmpty()) {
            delayedWrites.drainTo(time.nanos(), () -> !writesMustWait.getAsBoolean(), this::admit);
        }
    }

    private void admit(Input proposal) {
        propose(
                proposal,
                proposal instanceof Input.Propose local ? local.deadlineNanos() : time.nanos() + requestTimeoutNanos);
    }

    private void reject(Input proposal) {
        if (proposal instanceof Input.Propose local) {
            effects.proposalDropped(local.requestId(), Refusal.TOO_MANY_REQUESTS);
        } else {
            release(proposal);
        }
    }

    /// Submits or defers a proposal. To preserve order, it is deferred whenever earlier proposals are.
    private void propose(Input proposal, long deadlineNanos) {
        submitDeferred();
        if (deferredProposals.isEmpty() && raft.acceptsProposals()) {
            submit(proposal);
        } else {
            deferredProposals.add(proposal, deadlineNanos);
        }
    }

    private void submitDeferred() {
        if (!deferredProposals.isEmpty()) {
            deferredProposals.drainTo(time.nanos(), raft::acceptsProposals, this::submit);
        }
    }

    private void submit(Input proposal) {
        switch (proposal) {
            case Input.Propose(long id, byte[] data, long requiredTerm, long _) -> {
                var current = raft.status();
                if (requiredTerm != 0 && (current.role() != Role.LEADER || current.term() != requiredTerm)) {
                    effects.proposalDropped(id, Refusal.NOT_LEADER);
                } else if (failover.canFence(current.leader()) && requests.fence(id, current.term())) {
                    reportResult(id, raft.proposeFenced(data));
                } else {
                    reportResult(id, raft.propose(data));
                }
            }
            case Input.ProposeConfChange(var change, long _) ->
                reportResult(change.id(), raft.proposeConfChange(change, RaftCodec.encode(change)));
            case Input.ProposePromotion(var change, long deadlineNanos) -> {
                if (raft.status().role() != Role.LEADER) {
                    effects.proposalDeclined(change.id(), Refusal.NOT_LEADER);
                } else if (!raft.isCaughtUp(change.nodeId())) {
                    effects.proposalDeclined(change.id(), Refusal.LEARNER_NOT_READY);
                } else {
                    submit(new Input.ProposeConfChange(change, deadlineNanos));
                }
            }
            case Input.Received received -> stepMessage(received);
            default -> throw new IllegalStateException("no proposal: " + proposal);
        }
    }

    private void reportResult(long id, ProposalResult result) {
        if (result instanceof ProposalResult.Refused(var reason)) {
            effects.proposalDropped(
                    id,
                    switch (reason) {
                        case NO_LEADER, TRANSFERRING -> Refusal.NO_LEADER;
                        case TOO_MUCH_UNCOMMITTED, CONFIGURATION_PENDING, LAST_VOTER -> Refusal.TOO_MANY_REQUESTS;
                    });
        } else {
            effects.proposalSubmitted(id, raft.status().term());
        }
    }

    private void release(Input input) {
        if (input instanceof Input.Received(var message)) {
            inboundFilter.release(message);
        }
    }

    // Reads

    private void requestReadIndexes() {
        // A member publishes itself after its first read.
        if (voteGuard.isSettled()) {
            reads.requestReadIndex(time.nanos(), requestIds::next, raft::readIndex);
        }
    }

    // Ready handling

    private void handleReady(Ready ready) {
        var write = ready.write();
        if (write != null && state.status.role() == Role.LEADER) {
            state.revocations.onAppended(write.entries());
        }
        send(ready.messages());
        if (write != null) {
            pendingWrites.add(write);
            failover.onWrite(write.token().sequence(), write.sync());
            inboundFilter.onQueuedForWal(write.entries());
            var current = raft.status();
            effects.write(soleVoterCommit.adjust(write, current, current.role() == Role.LEADER && isSoleVoter()));
        }
        if (!ready.committedEntries().isEmpty()) {
            unapplied.add(ready.committedEntries());
            inboundFilter.onQueuedForApply(ready.committedEntries());
            effects.apply(ready.committedEntries());
        }
        for (var fetch : ready.fetches()) {
            effects.read(new WalReader.Task.Read(fetch));
        }
        for (var read : ready.readStates()) {
            reads.confirm(read.requestId(), read.index());
        }
    }

    private void send(List<Message> messages) {
        if (messages.isEmpty()) {
            return;
        }
        heartbeatMonitor.onSent(messages, time.nanos());
        var nonSnapshots = messages;
        if (messages.stream().anyMatch(Message.InstallSnapshot.class::isInstance)) {
            nonSnapshots = new ArrayList<>();
            for (var message : messages) {
                if (message instanceof Message.InstallSnapshot install) {
                    effects.sendSnapshot(install);
                } else {
                    nonSnapshots.add(message);
                }
            }
        }
        if (!nonSnapshots.isEmpty()) {
            effects.send(nonSnapshots);
        }
    }

    private boolean isSoleVoter() {
        var conf = raft.confState();
        return conf.votersOutgoing().isEmpty()
                && conf.voters().equals(List.of(raft.status().id()));
    }

    private boolean isSoleVoterWithoutLeader(Status current) {
        return waitsForLeader(current) && current.applied() == current.commit() && isSoleVoter();
    }

    private static boolean waitsForLeader(Status current) {
        return current.role() == Role.FOLLOWER && current.leader() == 0;
    }

    private void publishStatus() {
        var previous = state.status;
        var current = raft.status();
        // Learners count as members here, because they also respond to clients.
        boolean soleMember = current.role() == Role.LEADER
                && isSoleVoter()
                && raft.confState().learners().isEmpty();
        soleMemberCommitIndex = soleMember ? Math.min(soleMemberCommitIndex, current.commit()) : Long.MAX_VALUE;
        state.isSoleLeader =
                current.applied() >= soleMemberCommitIndex && raft.termAt(current.applied()) == current.term();
        state.confState = raft.confState();
        state.firstIndex = raft.firstIndex();
        state.firstIndexInMemory = raft.firstIndexInMemory();
        state.uncommittedBytes = raft.uncommittedBytes();
        long recoverableIndex = raft.lastIndexBeforeUncommittedConfChange();
        state.recoverableTerm = raft.termAt(recoverableIndex);
        state.recoverableIndex = recoverableIndex;
        state.followsForgottenLeader = raft.followsForgottenLeader();
        state.status = current;
        if (current.role() == previous.role()
                && current.term() == previous.term()
                && current.leader() == previous.leader()) {
            return;
        }
        if (current.role() == Role.LEADER && isSoleVoter()) {
            RaftLogger.votedForItself(current);
        }
        RaftLogger.stateChanged(previous, current);
        state.revocations.clear(); // after the status was published, which renewals read last
        heartbeatMonitor.reset();
        if (current.leader() != previous.leader() && current.leader() != 0) {
            reads.onLeaderChanged();
        }
        effects.stateChanged(previous, current);
        if (previous.role() == Role.LEADER) {
            // Other members' writes no longer depend on this backend.
            delayedWrites.take(Input.Received.class::isInstance).forEach(this::admit);
        }
    }
}
