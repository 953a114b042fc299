package dev.cetera.node.raft;

import dev.cetera.api.Refusal;
import dev.cetera.cluster.MemberId;
import dev.cetera.loop.Loop;
import dev.cetera.loop.TimeSource;
import dev.cetera.node.snapshot.LogRetention;
import dev.cetera.node.snapshot.ReceivedDatabases;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeMetrics;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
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

/// Feeds events to the raft state machine and carries out its output. It never touches the disk, so ticks continue
/// while a sync is stalled.
///
/// Confined to the "raft" loop, except [#status], [#firstIndex], [#uncommittedBytes], [#confState] and [#leadsAlone].
public final class RaftLoop implements Loop.Work<RaftLoop.Input> {
    /// What can happen to the machine.
    public sealed interface Input {
        /// One unit of time has passed.
        ///
        /// @param counts for so many, or for none, as long as no leader is known ([InitialTickAdvance])
        /// @param taken  told when it is noticed
        record Tick(int counts, Runnable taken) implements Input {}

        /// Starts an election, if this member may.
        record Campaign() implements Input {}

        /// From another member, admitted by [InboundMessageFilter].
        record Received(Message message) implements Input {}

        /// Made complete by this member itself, or to be taken whatever else waits.
        record Restored(Message.InstallSnapshot message) implements Input {}

        record Unreachable(long member) implements Input {}

        record SnapshotDelivered(long member, boolean arrived) implements Input {}

        /// A request to the state machine, encoded.
        ///
        /// @param inTerm only to be proposed where this member leads that term; 0 for no such condition
        record Propose(long requestId, byte[] data, long inTerm, long deadlineNanos) implements Input {}

        record ProposeConfChange(ConfChange change, long deadlineNanos) implements Input {}

        /// A promotion, to be proposed only if this member leads and the learner has caught up with its log.
        record ProposePromotion(ConfChange change, long deadlineNanos) implements Input {}

        /// Requests a leadership transfer to `target`.
        record Transfer(long target) implements Input {}

        /// Requests a leadership transfer to any member that has a quorum without this one, if there is such a
        /// member.
        record StepDown() implements Input {}

        record Durable(Persisted receipt) implements Input {}

        record Applied(long index) implements Input {}

        record ConfChanged(ConfChange change) implements Input {}

        record Reconfigured(ConfChangeV2 change) implements Input {}

        /// Readers have gathered in [LinearizableReads].
        record ReadRound() implements Input {}

        /// A snapshot covers the log up to here.
        record Compact(long index) implements Input {}

        /// A member that lacks an applied entry up to here must get a snapshot instead.
        record Truncate(long index) implements Input {}
    }

    /// Where the consequences go. None of it blocks.
    public interface Effects {
        void send(List<Message> messages);

        /// A follower needs a snapshot at the message's position or later; what becomes of it is reported by
        /// [Input.SnapshotDelivered].
        void sendSnapshot(Message.InstallSnapshot message);

        void write(Ready.Write write);

        void apply(List<Entry> entries);

        /// What becomes of the database that came with a snapshot of this index.
        void settled(long index, ReceivedDatabases.Disposition disposition);

        /// A proposal will never be applied on account of this member.
        void refused(long requestId, Refusal why);

        /// The precondition of a proposal does not hold. It does not count as a failed proposal.
        void declined(long requestId, Refusal why);

        /// A proposal was appended, or forwarded to the leader, in `term`.
        void submitted(long requestId, long term);

        /// The proposals of earlier terms that are still unapplied are probably lost; see [LostProposalDetector].
        void abandonBefore(long term);

        /// Role, term or leader are different from before.
        void changed(Status before, Status now);
    }

    private final Raft raft;
    private final Effects effects;
    private final InboundMessageFilter inboundFilter;
    private final LinearizableReads reads;
    private final LogRetention retention;
    private final RequestIdGenerator ids;
    private final TimeSource time;

    /// A member that is alone doesn't wait for an election timeout.
    private final boolean fastForward;

    private boolean toldAlone;
    private final int electionTicks;
    private final long requestNanos;
    private final LostProposalDetector lostProposals = new LostProposalDetector();
    private final LostLogDetector lostLog = new LostLogDetector();
    private final HeartbeatMonitor pace;
    private final SoleVoterCommit soleVoterCommit;
    private final DeferredProposals<Input> deferredProposals = new DeferredProposals<>(this::release);

    /// Not known to be durable, oldest first.
    private final ArrayDeque<Ready.Write> writes = new ArrayDeque<>();

    /// Handed out and not known to be applied, oldest first.
    private final ArrayDeque<List<Entry>> unapplied = new ArrayDeque<>();

    private volatile Status status;
    private volatile ConfState confState;
    private volatile boolean leadsAlone;
    private volatile long firstIndex;
    private volatile long uncommittedBytes;

    /// How far the log was committed when this member began to lead alone: as much the others may have applied, and
    /// acknowledged. Out of reach while it does not.
    private long aloneFrom = Long.MAX_VALUE;

    public RaftLoop(
            Raft raft,
            Effects effects,
            InboundMessageFilter inboundFilter,
            LinearizableReads reads,
            LogRetention retention,
            RequestIdGenerator ids,
            TimeSource time,
            MemberConfig config,
            NodeMetrics nodeMetrics) {
        this.raft = raft;
        this.effects = effects;
        this.inboundFilter = inboundFilter;
        this.reads = reads;
        this.retention = retention;
        this.ids = ids;
        this.time = time;
        this.fastForward = config.fastForwardElection();
        this.electionTicks = config.electionTicks();
        this.requestNanos = config.requestTimeoutNanos();
        this.pace = new HeartbeatMonitor(config.tickMillis(), nodeMetrics);
        this.status = raft.status();
        this.confState = raft.confState();
        this.soleVoterCommit = new SoleVoterCommit(status.lastIndex());
    }

    /// Says what the machine begins with, in etcd's words.
    public void describe(RecoveredState recovered) {
        var now = raft.status();
        RaftLogger.begins(now, recovered, raft.termAt(now.lastIndex()));
    }

    /// As of the end of the last batch.
    public Status status() {
        return status;
    }

    /// Of the log in memory, as of the end of the last batch.
    public long firstIndex() {
        return firstIndex;
    }

    /// Of data that this member has appended as the leader, as of the end of the last batch.
    public long uncommittedBytes() {
        return uncommittedBytes;
    }

    /// The configuration as of the end of the last batch.
    public ConfState confState() {
        return confState;
    }

    /// Whether this member is the only one, leads, and has applied an entry of its term and all that was committed
    /// while there were others: then all that was ever acknowledged can be read here. Taken back before anything is
    /// sent to a member that was added.
    public boolean leadsAlone() {
        return leadsAlone;
    }

    @Override
    public void on(List<Input> batch) throws IOException {
        for (var input : batch) {
            step(input);
        }
        lostLog.check(raft);
        retention.trim(raft);
        if (fastForward && aloneWithoutLeader(raft.status())) {
            if (!toldAlone) {
                toldAlone = true;
                InitialTickAdvance.tellAlone(raft.status().id(), electionTicks);
            }
            RaftLogger.campaigns(raft.status());
            raft.campaign();
        }
        publish();
        passOnPostponed();
        askForReads();
        while (raft.hasReady()) {
            carryOut(raft.ready());
            publish();
            passOnPostponed();
            askForReads();
        }
    }

    private void step(Input input) {
        switch (input) {
            case Input.Tick(int counts, var taken) -> {
                taken.run();
                int ticks = waitsForLeader(raft.status()) ? counts : 1;
                for (int i = 0; i < ticks && (i == 0 || waitsForLeader(raft.status())); i++) {
                    raft.tick();
                }
                deferredProposals.expire(time.nanos());
                lostProposals.tick(raft, effects::abandonBefore);
                lostLog.tick();
            }
            case Input.Campaign() -> raft.campaign();
            case Input.Received received -> receive(received);
            case Input.Restored(var message) -> restore(message);
            case Input.Unreachable(long member) -> raft.unreachable(member);
            case Input.SnapshotDelivered(long member, boolean arrived) -> {
                if (arrived) {
                    raft.snapshotSent(member);
                } else {
                    raft.snapshotFailed(member);
                }
            }
            case Input.Propose proposal -> propose(proposal, proposal.deadlineNanos());
            case Input.ProposeConfChange proposal -> propose(proposal, proposal.deadlineNanos());
            case Input.ProposePromotion proposal -> propose(proposal, proposal.deadlineNanos());
            case Input.Transfer(long target) -> raft.transferLeader(target);
            case Input.StepDown() -> raft.stepAside();
            case Input.Durable(var receipt) -> durable(receipt);
            case Input.Applied(long index) -> applied(index);
            case Input.ConfChanged(var change) -> raft.confChanged(change);
            case Input.ReadRound() -> {}
            case Input.Reconfigured(var change) -> raft.confChanged(change);
            case Input.Compact(long index) -> retention.cut(raft, index);
            case Input.Truncate(long index) -> retention.truncate(index);
        }
    }

    private void durable(Persisted receipt) {
        raft.persisted(receipt);
        while (!writes.isEmpty() && writes.element().done().sequence() <= receipt.sequence()) {
            inboundFilter.written(writes.remove().entries());
        }
    }

    private void applied(long index) {
        raft.applied(index);
        while (!unapplied.isEmpty() && unapplied.element().getLast().index() <= index) {
            inboundFilter.applied(unapplied.remove());
        }
    }

    private void restore(Message.InstallSnapshot message) {
        long index = message.snapshot().meta().index();
        boolean news = raft.status().commit() < index;
        take(message);
        boolean taken = news && raft.firstIndex() == index + 1;
        effects.settled(index, taken ? ReceivedDatabases.Disposition.TAKEN : ReceivedDatabases.Disposition.IGNORED);
    }

    private void receive(Input.Received received) {
        if (received.message() instanceof Message.Propose) {
            propose(received, time.nanos() + requestNanos);
        } else {
            take(received);
        }
    }

    private void take(Input.Received received) {
        release(received);
        take(received.message());
    }

    private void take(Message message) {
        if (message instanceof Message.TimeoutNow urge && urge.term() == status.term()) {
            RaftLogger.urged(raft.status(), urge.from());
        }
        var stepError = raft.step(message);
        lostLog.stepped(message, stepError);
        if (stepError != null) {
            inboundFilter.refused(stepError.reason() + MemberId.text(stepError.from()), stepError.text());
        }
    }

    // ---- proposals ----

    /// In order: whoever comes while others wait, waits behind them.
    private void propose(Input proposal, long deadlineNanos) {
        passOnPostponed();
        if (deferredProposals.isEmpty() && raft.takesProposals()) {
            pass(proposal);
        } else {
            deferredProposals.add(proposal, deadlineNanos);
        }
    }

    private void passOnPostponed() {
        if (!deferredProposals.isEmpty()) {
            deferredProposals.passOn(time.nanos(), raft::takesProposals, this::pass);
        }
    }

    private void pass(Input proposal) {
        switch (proposal) {
            case Input.Propose(long id, byte[] data, long inTerm, long _) -> {
                var now = raft.status();
                if (inTerm != 0 && (now.role() != Role.LEADER || now.term() != inTerm)) {
                    effects.refused(id, Refusal.NOT_LEADER);
                } else {
                    conclude(id, raft.propose(data));
                }
            }
            case Input.ProposeConfChange(var change, long _) ->
                conclude(change.id(), raft.proposeConfChange(change, RaftCodec.encode(change)));
            case Input.ProposePromotion(var change, long deadlineNanos) -> {
                if (raft.status().role() != Role.LEADER) {
                    effects.declined(change.id(), Refusal.NOT_LEADER);
                } else if (!raft.isCaughtUp(change.nodeId())) {
                    effects.declined(change.id(), Refusal.LEARNER_NOT_READY);
                } else {
                    pass(new Input.ProposeConfChange(change, deadlineNanos));
                }
            }
            case Input.Received received -> take(received);
            default -> throw new IllegalStateException("no proposal: " + proposal);
        }
    }

    private void conclude(long id, ProposalResult result) {
        if (result instanceof ProposalResult.Refused(var reason)) {
            effects.refused(
                    id,
                    switch (reason) {
                        case NO_LEADER, TRANSFERRING -> Refusal.NO_LEADER;
                        case TOO_MUCH_UNCOMMITTED, CONFIGURATION_PENDING, LAST_VOTER -> Refusal.TOO_MANY_REQUESTS;
                    });
        } else {
            effects.submitted(id, raft.status().term());
        }
    }

    private void release(Input done) {
        if (done instanceof Input.Received(var message)) {
            inboundFilter.release(message);
        }
    }

    // ---- reads ----

    private void askForReads() {
        reads.ask(time.nanos(), ids::next, raft::readIndex);
    }

    // ---- consequences ----

    private void carryOut(Ready ready) {
        send(ready.send());
        var write = ready.write();
        if (write != null) {
            writes.add(write);
            inboundFilter.writing(write.entries());
            var now = raft.status();
            effects.write(soleVoterCommit.adjust(write, now, now.role() == Role.LEADER && alone()));
        }
        if (!ready.apply().isEmpty()) {
            unapplied.add(ready.apply());
            inboundFilter.applying(ready.apply());
            effects.apply(ready.apply());
        }
        for (var read : ready.reads()) {
            reads.confirm(read.requestId(), read.index());
        }
    }

    private void send(List<Message> messages) {
        if (messages.isEmpty()) {
            return;
        }
        pace.sent(messages, time.nanos());
        var plain = messages;
        if (messages.stream().anyMatch(Message.InstallSnapshot.class::isInstance)) {
            plain = new ArrayList<>();
            for (var message : messages) {
                if (message instanceof Message.InstallSnapshot install) {
                    effects.sendSnapshot(install);
                } else {
                    plain.add(message);
                }
            }
        }
        if (!plain.isEmpty()) {
            effects.send(plain);
        }
    }

    private boolean alone() {
        var conf = raft.confState();
        return conf.votersOutgoing().isEmpty()
                && conf.voters().equals(List.of(raft.status().id()));
    }

    private boolean aloneWithoutLeader(Status now) {
        return waitsForLeader(now) && now.applied() == now.commit() && alone();
    }

    private static boolean waitsForLeader(Status now) {
        return now.role() == Role.FOLLOWER && now.leader() == 0;
    }

    private void publish() {
        var before = status;
        var now = raft.status();
        // Learners answer clients, too.
        boolean only = now.role() == Role.LEADER
                && alone()
                && raft.confState().learners().isEmpty();
        aloneFrom = only ? Math.min(aloneFrom, now.commit()) : Long.MAX_VALUE;
        leadsAlone = now.applied() >= aloneFrom && raft.termAt(now.applied()) == now.term();
        confState = raft.confState();
        firstIndex = raft.firstIndex();
        uncommittedBytes = raft.uncommittedBytes();
        status = now;
        if (now.role() == before.role() && now.term() == before.term() && now.leader() == before.leader()) {
            return;
        }
        if (now.role() == Role.LEADER && alone()) {
            RaftLogger.votedForItself(now);
        }
        RaftLogger.changed(before, now);
        pace.reset();
        if (now.leader() != before.leader() && now.leader() != 0) {
            reads.newLeader();
        }
        effects.changed(before, now);
    }
}
