package dev.cetera.raft;

import java.util.List;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// The leader role: replicates the log, tracks each peer's progress, advances the commit index and confirms reads.
/// Confined to its [Raft].
///
/// Appends are not sent until [#flush], so all proposals since the previous flush are batched per peer.
final class Leader implements RoleState {
    /// etcd's threshold for promoting a learner.
    private static final double CAUGHT_UP_RATIO = 0.9;

    /// The maximum number of appends in flight while a peer is sent evicted entries. Unlike other appends, these
    /// share no memory with the log, and the peer's disk sets their pace.
    static final int MAX_FETCHED_INFLIGHT = 4;

    private final RaftConfig config;
    private final long term;
    private final Log log;
    private final WriteTracker writeTracker;
    private final Outbox outbox;
    private final ReadOnlyQueue readOnlyQueue = new ReadOnlyQueue();

    /// The index of the first entry of this term. Only entries from this index on are committed by counting
    /// replicas (§5.4.2). Earlier entries are committed indirectly.
    private final long termStartIndex;

    /// Whether a peer needs entries before the first one, which the disk may still hold.
    private boolean needsOlderEntries;

    private Membership members;
    private Progress[] peers = {};

    private final LongUnaryOperator matchOf = this::match;
    private final LongUnaryOperator activePeerMatchOf = this::activePeerMatch;
    private final LongUnaryOperator ackedRoundOf = this::ackedRound;

    /// The index that a quorum without this member must reach before [#stepDown] transfers leadership, or 0 if no
    /// such transfer is pending.
    private long stepDownIndex;

    private int stepDownElapsed;

    /// The total data size of the uncommitted entries.
    private long uncommittedBytes;

    /// No configuration change is accepted until this index is applied. It starts at the last index of the
    /// inherited log, which may contain an unapplied change.
    private long pendingConfIndex;

    /// The target of the leadership transfer in progress, or 0 if there is none.
    private long transferee;

    private int transferElapsed;
    private int heartbeatElapsed;
    private int quorumCheckElapsed;

    /// The sequence number of the oldest outstanding write at the last quorum check. Used to detect a stalled disk.
    private long oldestWriteAtCheck;

    /// The last index at that check, if a quorum of peers was then ahead of this member's disk.
    private long laggingIndexAtCheck = Long.MAX_VALUE;

    /// The quorum checks, up to two, since a sync of this member last took half an election timeout.
    private int checksSinceSlowSync = 2;

    /// The quorum checks that have failed in a row.
    private int silentChecks;

    enum TickResult {
        REMAIN_LEADER,
        STEP_DOWN
    }

    Leader(RaftConfig config, long term, Log log, WriteTracker writeTracker, Outbox outbox, Membership members) {
        this.config = config;
        this.term = term;
        this.log = log;
        this.writeTracker = writeTracker;
        this.outbox = outbox;
        this.members = members;
        pendingConfIndex = log.lastIndex();
        uncommittedBytes = log.bytesIn(log.committed() + 1, log.lastIndex());
        termStartIndex = log.lastIndex() + 1;
        oldestWriteAtCheck = writeTracker.nextSequence();
        updatePeers();
        for (var progress : peers) {
            progress.active = true;
        }
        log.append(new Entry(term, termStartIndex, EntryType.NORMAL, Entry.NO_DATA));
        transferIfRemoved();
    }

    // Commit index

    /// Returns a member's match index. The leader's own match index is its last durable index.
    long match(long id) {
        if (id == config.id()) {
            return writeTracker.durableIndex();
        }
        var progress = peer(id);
        return progress == null ? 0 : progress.match;
    }

    /// Returns the highest index that a quorum without the leader has synced.
    long peerQuorumMatch() {
        return members.quorumValue(id -> id == config.id() ? 0 : match(id));
    }

    boolean isCaughtUp(long id) {
        return match(id) >= CAUGHT_UP_RATIO * Math.max(1, match(config.id()));
    }

    /// Returns the lowest match index of all members, including learners and the leader.
    long minMatch() {
        long min = writeTracker.durableIndex();
        for (var progress : peers) {
            min = Math.min(min, progress.match);
        }
        return min;
    }

    /// Like [#match], but returns 0 for the leader itself and for peers that are not recently active.
    private long activePeerMatch(long id) {
        var progress = peer(id);
        return progress == null || !progress.active ? 0 : progress.match;
    }

    private long ackedRound(long id) {
        if (id == config.id()) {
            return readOnlyQueue.round();
        }
        var progress = peer(id);
        return progress == null ? 0 : progress.ackedRound;
    }

    /// Advances the commit index to the highest index of this term that a quorum has replicated.
    void maybeCommit() {
        long quorumIndex = members.quorumValue(matchOf);
        long previousCommit = log.committed();
        if (quorumIndex < termStartIndex || quorumIndex <= previousCommit) {
            return;
        }
        uncommittedBytes -= log.bytesIn(previousCommit + 1, quorumIndex);
        log.commitTo(quorumIndex);
        if (previousCommit < termStartIndex) {
            readOnlyQueue.releaseDeferred(quorumIndex);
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

    // Proposals

    boolean acceptsProposals() {
        return transferee == 0 && members.isVoter(config.id());
    }

    ProposalResult propose(EntryType type, byte[] data) {
        if (!acceptsProposals()) {
            return new ProposalResult.Refused(ProposalResult.Reason.TRANSFERRING);
        }
        if (type != EntryType.NORMAL && (pendingConfIndex > log.applied() || !isConfChangeAllowed(type, data))) {
            return new ProposalResult.Refused(ProposalResult.Reason.CONFIGURATION_PENDING);
        }
        // A proposal of any size is accepted if there is no other uncommitted data.
        if (data.length > 0 && uncommittedBytes > 0 && uncommittedBytes > config.maxUncommittedBytes() - data.length) {
            return new ProposalResult.Refused(ProposalResult.Reason.TOO_MUCH_UNCOMMITTED);
        }
        long index = log.lastIndex() + 1;
        log.append(new Entry(term, index, type, data));
        uncommittedBytes += data.length;
        if (type != EntryType.NORMAL) {
            pendingConfIndex = index;
        }
        return new ProposalResult.Accepted(term, index);
    }

    /// Returns whether a configuration change is allowed in the current configuration. In a joint configuration the
    /// only valid change is to leave it, and that change is invalid otherwise. A forwarded change is not decoded,
    /// so only its type and length are checked here; the rest is validated at apply time.
    private boolean isConfChangeAllowed(EntryType type, byte[] data) {
        boolean leavesJoint = type == EntryType.CONF_CHANGE_V2 && data.length == 0;
        return members.isJoint() ? type == EntryType.CONF_CHANGE_V2 : !leavesJoint;
    }

    /// Appends the entry that leaves an auto-leave joint configuration, once that configuration is applied (§6).
    void maybeLeaveJoint() {
        if (members.conf().autoLeave() && pendingConfIndex <= log.applied()) {
            pendingConfIndex = log.lastIndex() + 1;
            log.append(new Entry(term, pendingConfIndex, EntryType.CONF_CHANGE_V2, Entry.NO_DATA));
        }
    }

    // Responses

    void handleAppendAccepted(Message.AppendAccepted reply) {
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
            case Replication.Probe probe -> {
                // A response from before a snapshot must not lead to another one.
                if (canAppendFrom(progress.match + 1) || !canAppendFrom(probe.next)) {
                    progress.mode = newStream(progress.match + 1);
                }
            }
            case Replication.Stream stream -> {
                stream.inFlight.freeTo(progress.match);
                stream.next = Math.max(stream.next, progress.match + 1);
            }
            case Replication.Snapshot _ -> {
                if (canAppendFrom(progress.match + 1)) {
                    progress.mode = newStream(progress.match + 1);
                }
            }
        }
        maybeCommit();
        if (stepDownIndex != 0 && transferee == 0 && members.quorumValue(activePeerMatchOf) >= stepDownIndex) {
            stepDownIndex = 0;
            transferToMostUpToDate(activePeerMatchOf);
        }
        maybeSendTimeoutNow(progress);
    }

    /// Sends `TimeoutNow` to the peer if it is the transferee and its log is up to date.
    private void maybeSendTimeoutNow(Progress progress) {
        if (progress.id == transferee && progress.match == log.lastIndex()) {
            outbox.send(new Message.TimeoutNow(progress.id, config.id(), term));
        }
    }

    private Replication.Stream newStream(long next) {
        return new Replication.Stream(next, config.maxInflightMessages());
    }

    void handleAppendRejected(Message.AppendRejected reply) {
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
                // Ignore stale rejections: only the response to the latest probe counts.
                if (reply.index() == probe.next - 1) {
                    long possibleMatch = Math.min(reply.index() - 1, lastPossibleMatch(reply));
                    probe.next = Math.max(possibleMatch, progress.match) + 1;
                    probe.awaitingReply = false;
                }
            }
            case Replication.Snapshot _ -> {}
        }
    }

    /// Returns the highest index at which the peer's log may match the leader's. The hint is an upper bound. If the
    /// peer also sent the term at the hint, the leader skips its own entries of higher terms.
    private long lastPossibleMatch(Message.AppendRejected reply) {
        if (reply.hintTerm() == 0 || reply.hint() < log.base()) {
            return reply.hint();
        }
        return log.findConflictByTerm(reply.hint(), reply.hintTerm());
    }

    void handleHeartbeatReply(Message.HeartbeatReply reply) {
        var progress = peer(reply.from());
        if (progress == null) {
            return;
        }
        progress.active = true;
        long round = ReadOnlyQueue.decode(reply.context());
        if (round <= readOnlyQueue.round()) {
            progress.ackedRound = Math.max(progress.ackedRound, round);
        }
        switch (progress.mode) {
            case Replication.Probe probe -> probe.awaitingReply = false;
            case Replication.Stream stream -> {
                if (stream.inFlight.isFull()) {
                    stream.inFlight.freeFirst();
                }
                stream.forceAppend = progress.match < log.lastIndex();
            }
            case Replication.Snapshot _ -> {}
        }
        // Resend TimeoutNow: the transferee may have been unable to campaign because of an unapplied configuration
        // change.
        maybeSendTimeoutNow(progress);
    }

    void onUnreachable(long id) {
        var progress = peer(id);
        if (progress != null && progress.mode instanceof Replication.Stream) {
            progress.mode = new Replication.Probe(progress.match + 1);
        }
    }

    void onSnapshotSent(long id) {
        var progress = peer(id);
        if (progress != null && progress.mode instanceof Replication.Snapshot(long index)) {
            pauseAndProbe(progress, Math.max(progress.match, index) + 1);
        }
    }

    void onSnapshotFailed(long id) {
        var progress = peer(id);
        if (progress != null && progress.mode instanceof Replication.Snapshot) {
            pauseAndProbe(progress, progress.match + 1);
        }
    }

    /// Switches to probing, paused until the peer responds. The peer needs time to install the snapshot or to recover.
    private static void pauseAndProbe(Progress progress, long next) {
        var probe = new Replication.Probe(next);
        probe.awaitingReply = true;
        progress.mode = probe;
    }

    // Reads

    void readIndex(long from, byte[] context) {
        if (log.committed() < termStartIndex) {
            readOnlyQueue.defer(from, context);
        } else if (from != config.id() && context.length == Long.BYTES && members.isQuorum(config.id(), from)) {
            // The requester drops the response unless it is still in this term, so it confirms the leadership itself.
            respondToRead(from, context, log.committed());
        } else {
            readOnlyQueue.add(from, context, log.committed());
        }
    }

    private void respondToRead(long from, byte[] context, long index) {
        if (from == config.id()) {
            outbox.addReadState(new ReadState(ReadOnlyQueue.decode(context), index));
        } else {
            outbox.send(new Message.ReadIndexReply(from, config.id(), term, index, context));
        }
    }

    // Leadership

    /// Starts a leadership transfer. A transfer to the leader itself aborts the one in progress.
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
        transferElapsed = 0;
        maybeSendTimeoutNow(progress);
    }

    long transferee() {
        return transferee;
    }

    boolean isSendingSnapshot() {
        for (var progress : peers) {
            if (progress.mode instanceof Replication.Snapshot) {
                return true;
            }
        }
        return false;
    }

    /// Accepts the next configuration change at once. A client may send it before the applied index rises.
    void onConfChangeApplied(long index) {
        if (index == pendingConfIndex) {
            pendingConfIndex = 0;
        }
    }

    void reconfigure(Membership newMembers) {
        members = newMembers;
        updatePeers();
        if (!members.isVoter(transferee)) {
            transferee = 0;
        }
        maybeCommit();
        transferIfRemoved();
    }

    /// Transfers leadership to the most up-to-date voter if this member is no longer a voter. Simply stepping down
    /// is not enough: the others may not know that the removal is committed, so they would still need this member's
    /// vote, which it would deny because its log is longer.
    private void transferIfRemoved() {
        if (!members.isVoter(config.id())) {
            transferToMostUpToDate(matchOf);
        }
    }

    /// Appends an empty entry, and transfers leadership once a quorum without this member has replicated it. The
    /// entry shows that the others can still accept writes, which an up-to-date log alone does not. The attempt
    /// expires after an election timeout, because this member may have recovered by then.
    void stepDown() {
        if (acceptsProposals() && members.quorumValue(activePeerMatchOf) == log.lastIndex()) {
            stepDownIndex = log.lastIndex() + 1;
            stepDownElapsed = 0;
            log.append(new Entry(term, stepDownIndex, EntryType.NORMAL, Entry.NO_DATA));
        }
    }

    private void transferToMostUpToDate(LongUnaryOperator matchIndexOf) {
        long bestId = 0;
        for (var progress : peers) {
            if (members.isVoter(progress.id)
                    && (bestId == 0 || matchIndexOf.applyAsLong(progress.id) > matchIndexOf.applyAsLong(bestId))) {
                bestId = progress.id;
            }
        }
        if (bestId != 0) {
            transferTo(bestId);
        }
    }

    private void updatePeers() {
        var updated = new Progress
                [members.isMember(config.id()) ? members.memberIds().length - 1 : members.memberIds().length];
        int n = 0;
        for (long id : members.memberIds()) {
            if (id != config.id()) {
                var existing = peer(id);
                updated[n++] = existing == null ? newPeer(id) : existing;
            }
        }
        peers = updated;
    }

    /// Creates a peer's progress. The peer counts as active until the next quorum check, so that adding a member
    /// does not make the leader step down.
    private Progress newPeer(long id) {
        var progress = new Progress(id, log.lastIndex() + 1);
        progress.active = true;
        return progress;
    }

    TickResult tick() {
        if (transferee != 0 && ++transferElapsed >= config.electionTicks()) {
            transferee = 0;
            transferIfRemoved();
        }
        if (stepDownIndex != 0 && ++stepDownElapsed >= config.electionTicks()) {
            stepDownIndex = 0;
        }
        if (writeTracker.syncTicks() >= config.electionTicks() / 2) {
            checksSinceSlowSync = 0;
        }
        if (++quorumCheckElapsed >= config.electionTicks()) {
            quorumCheckElapsed = 0;
            if (config.checkQuorum() && !checkQuorumAndDisk()) {
                return TickResult.STEP_DOWN;
            }
        }
        if (++heartbeatElapsed >= config.heartbeatTicks()) {
            heartbeatElapsed = 0;
            broadcastHeartbeat();
        }
        return TickResult.REMAIN_LEADER;
    }

    /// Returns whether a quorum has been active since the last check and the local disk has not stalled for that
    /// whole period. A leader with a stalled disk steps down only if its peers have meanwhile synced its log:
    /// if all disks are slow, an election would take longer than the sync. Resets the activity flags.
    ///
    /// An etcd follower is silent while it syncs. If this member's syncs are slow too, it waits for such a sync.
    private boolean checkQuorumAndDisk() {
        long peerMatch = peerQuorumMatch();
        boolean diskStalled =
                writeTracker.oldestOutstandingSequence() == oldestWriteAtCheck && peerMatch >= laggingIndexAtCheck;
        laggingIndexAtCheck = peerMatch > writeTracker.durableIndex() ? log.lastIndex() : Long.MAX_VALUE;
        oldestWriteAtCheck = writeTracker.isIdle() ? 0 : writeTracker.oldestOutstandingSequence();
        var voteResult = members.voteResult(id -> {
            var progress = peer(id);
            boolean active = progress == null ? id == config.id() : progress.active;
            return active ? Quorum.Vote.YES : Quorum.Vote.NO;
        });
        for (var progress : peers) {
            progress.active = false;
        }
        int allowedSilentChecks = checksSinceSlowSync < 2 ? CampaignDelay.MAX_SYNC_TIMEOUTS - 1 : 0;
        checksSinceSlowSync = Math.min(checksSinceSlowSync + 1, 2);
        silentChecks = voteResult == Quorum.VoteResult.WON ? 0 : silentChecks + 1;
        return silentChecks <= allowedSilentChecks && !diskStalled;
    }

    // Sending

    private void broadcastHeartbeat() {
        byte[] context = readOnlyQueue.context();
        for (var progress : peers) {
            // Cap the commit index at the match index: beyond it, the peer may hold entries from other leaders.
            long commit = Math.min(progress.match, writeTracker.safeCommit(members, log));
            outbox.send(new Message.Heartbeat(progress.id, config.id(), term, commit, context));
        }
    }

    /// Sends the pending heartbeats and appends, and responds to the reads that a quorum has confirmed.
    void flush() {
        if (readOnlyQueue.beginRound()) {
            broadcastHeartbeat();
        }
        readOnlyQueue.confirm(members, ackedRoundOf, this::respondToRead);
        for (var progress : peers) {
            replicateTo(progress);
        }
    }

    private void replicateTo(Progress progress) {
        while (shouldSendAppend(progress)) {
            sendAppendOrSnapshot(progress);
        }
    }

    private boolean shouldSendAppend(Progress progress) {
        boolean commitAdvanced = progress.sentCommit < writeTracker.safeCommit(members, log);
        return switch (progress.mode) {
            case Replication.Probe probe ->
                !probe.awaitingReply && (progress.match < log.lastIndex() || commitAdvanced);
            case Replication.Stream stream
            when stream.next <= log.evicted() && canAppendFrom(stream.next) ->
                progress.fetch == null && (hasFetchCapacity(stream) || stream.forceAppend);
            case Replication.Stream stream ->
                !stream.inFlight.isFull() && (stream.next <= log.lastIndex() || commitAdvanced || stream.forceAppend);
            case Replication.Snapshot _ -> false;
        };
    }

    /// Returns whether a peer that lacks the entries from `next` on gets them, and not a snapshot. A peer without
    /// any entry gets a snapshot rather than the entire history from disk.
    private boolean canAppendFrom(long next) {
        boolean prefersSnapshot = next == 1 && log.evicted() > 0 && log.applied() >= log.evicted();
        return next > log.base() && !prefersSnapshot;
    }

    private static boolean hasFetchCapacity(Replication.Stream stream) {
        return !stream.inFlight.isFull() && stream.inFlight.count() < MAX_FETCHED_INFLIGHT;
    }

    private void sendAppendOrSnapshot(Progress progress) {
        switch (progress.mode) {
            case Replication.Probe probe -> {
                if (canAppendFrom(probe.next)) {
                    sendAppend(progress, probe.next);
                    probe.awaitingReply = true;
                } else {
                    sendSnapshot(progress, probe.next);
                }
            }
            case Replication.Stream stream -> {
                if (!canAppendFrom(stream.next)) {
                    sendSnapshot(progress, stream.next);
                } else if (stream.next <= log.evicted() && hasFetchCapacity(stream)) {
                    progress.fetch = new Fetch(progress.id, stream.next, log.evicted(), config.maxMessageBytes());
                    outbox.addFetch(progress.fetch);
                } else {
                    recordSent(stream, sendAppend(progress, stream.next));
                }
            }
            case Replication.Snapshot _ -> throw new IllegalStateException("an append during a snapshot");
        }
    }

    /// Records that the entries up to `lastSentIndex` were sent.
    private static void recordSent(Replication.Stream stream, long lastSentIndex) {
        stream.forceAppend = false;
        if (lastSentIndex >= stream.next) {
            stream.inFlight.add(lastSentIndex);
            stream.next = lastSentIndex + 1;
        }
    }

    /// Returns whether the result of a fetch is still of use. If not, the peer's next fetch may start.
    boolean completeFetch(Fetch fetch) {
        var progress = peer(fetch.peer());
        if (progress == null || !fetch.equals(progress.fetch)) {
            return false;
        }
        progress.fetch = null;
        return progress.mode instanceof Replication.Stream stream
                && stream.next == fetch.from()
                && stream.next > log.base()
                && !stream.inFlight.isFull();
    }

    /// Sends the result of a fetch that [#completeFetch] has accepted.
    void sendFetched(long id, List<Entry> entries) {
        var progress = peer(id);
        if (progress != null && progress.mode instanceof Replication.Stream stream) {
            recordSent(stream, sendAppend(progress, stream.next, entries));
        }
    }

    /// Pauses a peer until its next heartbeat response, so that a failing fetch is not repeated at once.
    void pause(long id, long next) {
        var progress = peer(id);
        if (progress != null) {
            pauseAndProbe(progress, next);
        }
    }

    boolean needsOlderEntries() {
        return needsOlderEntries;
    }

    /// Sends an append that starts at `next`. It is empty if that entry is evicted: the response shows where the
    /// peer's log ends, without a disk read. Returns the index of its last entry, or `next - 1` if it is empty.
    private long sendAppend(Progress progress, long next) {
        return sendAppend(
                progress, next, next > log.evicted() ? log.sliceWithin(next, config.maxMessageBytes()) : List.of());
    }

    private long sendAppend(Progress progress, long next, List<Entry> entries) {
        long commit = writeTracker.safeCommit(members, log);
        outbox.send(
                new Message.Append(progress.id, config.id(), term, log.termAt(next - 1), next - 1, entries, commit));
        progress.sentCommit = commit;
        return next - 1 + entries.size();
    }

    private void sendSnapshot(Progress progress, long next) {
        boolean awaitsOlderEntries = log.mayHaveOlderEntries() && next > 1;
        needsOlderEntries |= awaitsOlderEntries;
        if (!progress.active || awaitsOlderEntries) {
            // Do not create a snapshot for a peer that is inactive or may need none. Its next heartbeat response
            // triggers a retry.
            pauseAndProbe(progress, next);
            return;
        }
        long index = log.applied();
        var meta = new SnapshotMeta(index, log.termAt(index), members.conf());
        outbox.send(new Message.InstallSnapshot(progress.id, config.id(), term, new Snapshot(meta, Entry.NO_DATA)));
        progress.mode = new Replication.Snapshot(index);
    }
}
