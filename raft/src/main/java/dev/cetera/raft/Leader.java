package dev.cetera.raft;

import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// A member while it leads: it feeds its peers, counts what they have, commits, and confirms reads. Confined
/// to its machine.
///
/// What a step changes is sent by [#flush], once for all steps in between: a hundred proposals become one
/// append per peer.
final class Leader implements RoleState {
    /// etcd's threshold for promoting a learner.
    private static final double CAUGHT_UP_SHARE = 0.9;

    private final RaftConfig config;
    private final long term;
    private final Log log;
    private final WriteTracker writeTracker;
    private final Outbox outbox;
    private final ReadOnlyQueue readOnlyQueue = new ReadOnlyQueue();

    /// Index of the first entry of this term. An entry is committed by counting only from here on (§5.4.2);
    /// all before are committed along with it.
    private final long termStart;

    private Membership members;
    private Progress[] peers = {};

    private final LongUnaryOperator matchOf = this::match;
    private final LongUnaryOperator matchOfOthers = this::matchOfOther;
    private final LongUnaryOperator echoOf = this::echo;

    /// The entry that others must take before this member steps aside; 0 when it isn't to.
    private long asideAt;

    private int ticksOfAside;

    /// Data appended and not committed.
    private long uncommittedBytes;

    /// No configuration change is accepted before this index is applied. At first it is the end of the log
    /// that the leader took over, which may contain one.
    private long pendingConfiguration;

    /// The peer that is to take over, 0 for none.
    private long transferee;

    private int ticksOfTransfer;
    private int ticksSinceHeartbeat;
    private int ticksSinceQuorumCheck;

    /// The oldest outstanding write as of the last check of the quorum.
    private long oldestWriteAtCheck;

    enum Tick {
        STAYS,
        STEPS_DOWN
    }

    Leader(RaftConfig config, long term, Log log, WriteTracker writeTracker, Outbox outbox, Membership members) {
        this.config = config;
        this.term = term;
        this.log = log;
        this.writeTracker = writeTracker;
        this.outbox = outbox;
        this.members = members;
        pendingConfiguration = log.lastIndex();
        uncommittedBytes = log.bytesIn(log.committed() + 1, log.lastIndex());
        termStart = log.lastIndex() + 1;
        oldestWriteAtCheck = writeTracker.next();
        meetPeers();
        for (var progress : peers) {
            progress.active = true;
        }
        log.append(new Entry(term, termStart, EntryType.NORMAL, Entry.NO_DATA));
        retireIfRemoved();
    }

    // ---- counting ----

    /// The leader's own log counts as far as it is durable.
    private long match(long id) {
        if (id == config.id()) {
            return writeTracker.durable();
        }
        var progress = peer(id);
        return progress == null ? 0 : progress.match;
    }

    boolean isCaughtUp(long id) {
        return match(id) >= CAUGHT_UP_SHARE * Math.max(1, match(config.id()));
    }

    /// How far every member has the log, learners and this one included.
    long matchOfAll() {
        long least = writeTracker.durable();
        for (var progress : peers) {
            least = Math.min(least, progress.match);
        }
        return least;
    }

    /// As [#match], of those that are there without this member.
    private long matchOfOther(long id) {
        var progress = peer(id);
        return progress == null || !progress.active ? 0 : progress.match;
    }

    private long echo(long id) {
        if (id == config.id()) {
            return readOnlyQueue.round();
        }
        var progress = peer(id);
        return progress == null ? 0 : progress.echoedRound;
    }

    /// Commits what a quorum has by now.
    void count() {
        long reached = members.reached(matchOf);
        long before = log.committed();
        if (reached < termStart || reached <= before) {
            return;
        }
        uncommittedBytes -= log.bytesIn(before + 1, reached);
        log.commitTo(reached);
        if (before < termStart) {
            readOnlyQueue.ripen(reached);
        }
    }

    long uncommittedBytes() {
        return uncommittedBytes;
    }

    private @Nullable Progress peer(long id) {
        for (var progress : peers) {
            if (progress.id == id) {
                return progress;
            }
        }
        return null;
    }

    // ---- proposals ----

    boolean takesProposals() {
        return transferee == 0 && members.isVoter(config.id());
    }

    ProposalResult propose(EntryType type, byte[] data) {
        if (!takesProposals()) {
            return new ProposalResult.Refused(ProposalResult.Reason.TRANSFERRING);
        }
        if (type != EntryType.NORMAL && (pendingConfiguration > log.applied() || !mayFollowNow(type, data))) {
            return new ProposalResult.Refused(ProposalResult.Reason.CONFIGURATION_PENDING);
        }
        // A single proposal of any size fits when nothing else is waiting.
        if (data.length > 0 && uncommittedBytes > 0 && uncommittedBytes > config.maxUncommittedBytes() - data.length) {
            return new ProposalResult.Refused(ProposalResult.Reason.TOO_MUCH_UNCOMMITTED);
        }
        long index = log.lastIndex() + 1;
        log.append(new Entry(term, index, type, data));
        uncommittedBytes += data.length;
        if (type != EntryType.NORMAL) {
            pendingConfiguration = index;
        }
        return new ProposalResult.Accepted(term, index);
    }

    /// A joint configuration can only be left, and no other can. Of what was forwarded only this is known
    /// here; the rest shows when it is applied.
    private boolean mayFollowNow(EntryType type, byte[] data) {
        boolean leaves = type == EntryType.CONF_CHANGE_V2 && data.length == 0;
        return members.isJoint() ? type == EntryType.CONF_CHANGE_V2 : !leaves;
    }

    /// A joint configuration that nobody else ends is left once it is applied (§6).
    void leaveJointIfDue() {
        if (members.conf().autoLeave() && pendingConfiguration <= log.applied()) {
            pendingConfiguration = log.lastIndex() + 1;
            log.append(new Entry(term, pendingConfiguration, EntryType.CONF_CHANGE_V2, Entry.NO_DATA));
        }
    }

    // ---- replies ----

    void accepted(Message.AppendAccepted reply) {
        var progress = peer(reply.from());
        if (progress == null) {
            return;
        }
        progress.active = true;
        if (reply.index() < progress.match) {
            return;
        }
        progress.match = reply.index();
        switch (progress.mode) {
            case Replication.Probe _ -> progress.mode = stream(progress.match + 1);
            case Replication.Stream stream -> {
                stream.inFlight.freeTo(progress.match);
                stream.next = Math.max(stream.next, progress.match + 1);
            }
            case Replication.Snapshot _ -> {
                if (progress.match >= log.base()) {
                    progress.mode = stream(progress.match + 1);
                }
            }
        }
        count();
        if (asideAt != 0 && transferee == 0 && members.reached(matchOfOthers) >= asideAt) {
            asideAt = 0;
            transferToFurthest(matchOfOthers);
        }
        handOverTo(progress);
    }

    /// Tells the peer to take over, if it is the one and has all that there is.
    private void handOverTo(Progress progress) {
        if (progress.id == transferee && progress.match == log.lastIndex()) {
            outbox.atOnce(new Message.TimeoutNow(progress.id, config.id(), term));
        }
    }

    private Replication.Stream stream(long next) {
        return new Replication.Stream(next, config.maxInflightMessages());
    }

    void rejected(Message.AppendRejected reply) {
        var progress = peer(reply.from());
        if (progress == null) {
            return;
        }
        progress.active = true;
        switch (progress.mode) {
            case Replication.Stream _ -> {
                if (reply.index() > progress.match) {
                    progress.mode = new Replication.Probe(progress.match + 1);
                }
            }
            case Replication.Probe probe -> {
                // A reply to anything but the last probe is late.
                if (reply.index() == probe.next - 1) {
                    long agree = Math.min(reply.index() - 1, lastThatMayAgree(reply));
                    probe.next = Math.max(agree, progress.match) + 1;
                    probe.awaitingReply = false;
                }
            }
            case Replication.Snapshot _ -> {}
        }
    }

    /// The peer's log can't agree after the hint; with the hint's term, ours can't where its terms are higher.
    private long lastThatMayAgree(Message.AppendRejected reply) {
        if (reply.hintTerm() == 0 || reply.hint() < log.base()) {
            return reply.hint();
        }
        return log.lastWithTermAtMost(reply.hint(), reply.hintTerm());
    }

    void heartbeatEchoed(Message.HeartbeatReply reply) {
        var progress = peer(reply.from());
        if (progress == null) {
            return;
        }
        progress.active = true;
        long echoed = ReadOnlyQueue.decode(reply.context());
        if (echoed <= readOnlyQueue.round()) {
            progress.echoedRound = Math.max(progress.echoedRound, echoed);
        }
        switch (progress.mode) {
            case Replication.Probe probe -> probe.awaitingReply = false;
            case Replication.Stream stream -> {
                if (stream.inFlight.isFull()) {
                    stream.inFlight.freeFirst();
                }
                stream.nudge = progress.match < log.lastIndex();
            }
            case Replication.Snapshot _ -> {}
        }
        // It may have been told before it could, as long as it had to apply a change of the configuration.
        handOverTo(progress);
    }

    void unreachable(long id) {
        var progress = peer(id);
        if (progress != null && progress.mode instanceof Replication.Stream) {
            progress.mode = new Replication.Probe(progress.match + 1);
        }
    }

    void snapshotSent(long id) {
        var progress = peer(id);
        if (progress != null && progress.mode instanceof Replication.Snapshot(long index)) {
            probeAfterSnapshot(progress, Math.max(progress.match, index) + 1);
        }
    }

    void snapshotFailed(long id) {
        var progress = peer(id);
        if (progress != null && progress.mode instanceof Replication.Snapshot) {
            probeAfterSnapshot(progress, progress.match + 1);
        }
    }

    /// Waits for a sign of life first: the peer needs time to install it, or to recover.
    private static void probeAfterSnapshot(Progress progress, long next) {
        var probe = new Replication.Probe(next);
        probe.awaitingReply = true;
        progress.mode = probe;
    }

    // ---- reads ----

    void readIndex(long from, byte[] context) {
        if (log.committed() < termStart) {
            readOnlyQueue.askEarly(from, context);
        } else {
            readOnlyQueue.ask(from, context, log.committed());
        }
    }

    private void answer(long from, byte[] context, long index) {
        if (from == config.id()) {
            outbox.answer(new ReadState(ReadOnlyQueue.decode(context), index));
        } else {
            outbox.atOnce(new Message.ReadIndexReply(from, config.id(), term, index, context));
        }
    }

    // ---- leadership ----

    /// To itself ends a transfer to another.
    void transferTo(long target) {
        if (target == transferee || !members.isVoter(target)) {
            return;
        }
        transferee = 0;
        var progress = peer(target);
        if (progress == null) {
            return;
        }
        transferee = target;
        ticksOfTransfer = 0;
        handOverTo(progress);
    }

    void reconfigure(Membership changed) {
        members = changed;
        meetPeers();
        if (!members.isVoter(transferee)) {
            transferee = 0;
        }
        count();
        retireIfRemoved();
    }

    /// A leader that is no voter any more doesn't just stop: the others might not know yet that its removal
    /// is committed, need its vote, and not get it because its log is longer. It brings one of them up to its
    /// own log and hands over.
    private void retireIfRemoved() {
        if (!members.isVoter(config.id())) {
            transferToFurthest(matchOf);
        }
    }

    /// The others may have all of the log and take no more, like this member. So a quorum of them has to take one
    /// more entry first, within an election timeout: later this member may well be able to lead again.
    void stepAside() {
        if (takesProposals() && members.reached(matchOfOthers) == log.lastIndex()) {
            asideAt = log.lastIndex() + 1;
            ticksOfAside = 0;
            log.append(new Entry(term, asideAt, EntryType.NORMAL, Entry.NO_DATA));
        }
    }

    private void transferToFurthest(LongUnaryOperator reached) {
        long best = 0;
        for (var progress : peers) {
            if (members.isVoter(progress.id)
                    && (best == 0 || reached.applyAsLong(progress.id) > reached.applyAsLong(best))) {
                best = progress.id;
            }
        }
        if (best != 0) {
            transferTo(best);
        }
    }

    private void meetPeers() {
        var met = new Progress[members.isMember(config.id()) ? members.all().length - 1 : members.all().length];
        int n = 0;
        for (long id : members.all()) {
            if (id != config.id()) {
                var known = peer(id);
                met[n++] = known == null ? newPeer(id) : known;
            }
        }
        peers = met;
    }

    /// A newcomer counts as active until the next check, so that adding it doesn't bring the leader down.
    private Progress newPeer(long id) {
        var progress = new Progress(id, log.lastIndex() + 1);
        progress.active = true;
        return progress;
    }

    Tick tick() {
        if (transferee != 0 && ++ticksOfTransfer >= config.electionTicks()) {
            transferee = 0;
            retireIfRemoved();
        }
        if (asideAt != 0 && ++ticksOfAside >= config.electionTicks()) {
            asideAt = 0;
        }
        if (++ticksSinceQuorumCheck >= config.electionTicks()) {
            ticksSinceQuorumCheck = 0;
            if (config.checkQuorum() && !mayGoOn()) {
                return Tick.STEPS_DOWN;
            }
        }
        if (++ticksSinceHeartbeat >= config.heartbeatTicks()) {
            ticksSinceHeartbeat = 0;
            heartbeat();
        }
        return Tick.STAYS;
    }

    /// Whether a quorum was heard of since the last check, and this member's own disk has not stood still for
    /// as long: others may do better then.
    private boolean mayGoOn() {
        boolean diskHangs = !members.isAlone(config.id()) && writeTracker.oldestOutstanding() == oldestWriteAtCheck;
        oldestWriteAtCheck = writeTracker.isIdle() ? 0 : writeTracker.oldestOutstanding();
        var voteResult = members.verdict(id -> {
            var progress = peer(id);
            boolean active = progress == null ? id == config.id() : progress.active;
            return active ? Quorum.Vote.YES : Quorum.Vote.NO;
        });
        for (var progress : peers) {
            progress.active = false;
        }
        return voteResult == Quorum.VoteResult.WON && !diskHangs;
    }

    // ---- sending ----

    private void heartbeat() {
        byte[] context = readOnlyQueue.context();
        for (var progress : peers) {
            // Beyond its match the peer may hold entries of others, which must not be taken for committed.
            long commit = Math.min(progress.match, writeTracker.sureCommit(members, log));
            outbox.atOnce(new Message.Heartbeat(progress.id, config.id(), term, commit, context));
        }
    }

    /// Sends what the steps since the last time have made necessary, and answers the reads that are confirmed.
    void flush() {
        if (readOnlyQueue.beginRound()) {
            heartbeat();
        }
        readOnlyQueue.confirm(members, echoOf, this::answer);
        for (var progress : peers) {
            feed(progress);
        }
    }

    private void feed(Progress progress) {
        while (wantsAppend(progress)) {
            append(progress);
        }
    }

    private boolean wantsAppend(Progress progress) {
        boolean newsOfCommit = progress.toldCommit < writeTracker.sureCommit(members, log);
        return switch (progress.mode) {
            case Replication.Probe probe -> !probe.awaitingReply && (progress.match < log.lastIndex() || newsOfCommit);
            case Replication.Stream stream ->
                !stream.inFlight.isFull() && (stream.next <= log.lastIndex() || newsOfCommit || stream.nudge);
            case Replication.Snapshot _ -> false;
        };
    }

    private void append(Progress progress) {
        switch (progress.mode) {
            case Replication.Probe probe -> {
                if (probe.next > log.base()) {
                    sendAppend(progress, probe.next);
                    probe.awaitingReply = true;
                } else {
                    sendSnapshot(progress);
                }
            }
            case Replication.Stream stream -> {
                if (stream.next > log.base()) {
                    long last = sendAppend(progress, stream.next);
                    stream.nudge = false;
                    if (last >= stream.next) {
                        stream.inFlight.add(last);
                        stream.next = last + 1;
                    }
                } else {
                    sendSnapshot(progress);
                }
            }
            case Replication.Snapshot _ -> throw new IllegalStateException("an append during a snapshot");
        }
    }

    /// The index of the last entry sent, `next - 1` for none.
    private long sendAppend(Progress progress, long next) {
        var entries = log.sliceWithin(next, config.maxMessageBytes());
        long commit = writeTracker.sureCommit(members, log);
        outbox.atOnce(
                new Message.Append(progress.id, config.id(), term, log.termAt(next - 1), next - 1, entries, commit));
        progress.toldCommit = commit;
        return next - 1 + entries.size();
    }

    private void sendSnapshot(Progress progress) {
        if (!progress.active) {
            // It would be made for nobody. The reply to a heartbeat brings us back here.
            var probe = new Replication.Probe(log.base());
            probe.awaitingReply = true;
            progress.mode = probe;
            return;
        }
        long index = log.applied();
        var meta = new SnapshotMeta(index, log.termAt(index), members.conf());
        outbox.atOnce(new Message.InstallSnapshot(progress.id, config.id(), term, new Snapshot(meta, Entry.NO_DATA)));
        progress.mode = new Replication.Snapshot(index);
    }
}
