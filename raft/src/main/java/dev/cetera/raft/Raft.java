package dev.cetera.raft;

import dev.cetera.raft.Message.Campaign;
import dev.cetera.raft.Message.VoteKind;
import dev.cetera.raft.RoleState.Candidate;
import dev.cetera.raft.RoleState.Follower;
import java.util.ArrayDeque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// The Raft state machine of one member. It has no I/O, clock or logger. Confined to one thread.
///
/// Inputs such as [#tick], [#step], [#propose], [#readIndex], [#onPersisted] and [#appliedTo] update the state
/// immediately.
/// The caller collects the resulting work with [#ready].
public final class Raft {
    /// The number of election timeouts by which a member with a backlog on disk delays its campaign.
    private static final int BACKLOG_DELAY_TIMEOUTS = 3;

    private final RaftConfig config;
    private final SplittableRandom random;

    // Persistent state

    private final Log log;
    private long term;

    /// The candidate that this member voted for in `term`, or 0 if none. Once set, it does not change within the
    /// term.
    private long vote;

    private Membership members;

    // Volatile state

    private RoleState state = new Follower(0);

    /// Ticks since the last message from the leader or the last granted vote. Capped at `electionTimeout`. A
    /// timeout resets it only if an election actually starts, so that a member that cannot campaign does not renew
    /// the leader lease.
    private int electionElapsed;

    private int electionTimeout;

    /// Ticks for which the campaign that is due has been delayed.
    private int campaignDelayTicks;

    private final CampaignDelay campaignDelay;

    /// See [#setLeaderPausesInSyncs].
    private boolean leaderPausesInSyncs = true;

    /// Set from [#forgetLeader] until the election timer is reset.
    private @Nullable EarlyElection earlyElection;

    /// The term in which this member last forgot a leader, or -1 if it has followed one since.
    private long forgottenLeaderTerm = -1;

    /// See [#allowEarlyApply].
    private long earlyApplyIndex;

    /// See [#allowCampaigns].
    private boolean campaignsAllowed = true;

    // Pending output

    private final WriteTracker writeTracker;
    private final Outbox outbox;
    private final LogReceiver logReceiver;
    private final ApplyQueue applyQueue;

    /// The indexes of the configuration changes that were delivered for applying but not yet reported to
    /// [#applyConfChange].
    private final ArrayDeque<Long> pendingConfChanges = new ArrayDeque<>();

    /// The term of a `TimeoutNow` that is deferred until the committed configuration changes are applied, or 0 if
    /// none.
    private long deferredTransferTerm;

    /// Starts as a follower.
    ///
    /// @throws IllegalStateException if the recovered state is inconsistent
    public Raft(RaftConfig config, RecoveredState recovered) {
        this.config = config;
        // Mix in the ID: members with the same seed would otherwise split the vote repeatedly.
        random = new SplittableRandom(config.seed() ^ Long.reverse(config.id()));
        var hardState = recovered.hardState();
        log = new Log(recovered.evicted(), recovered.entries(), hardState.commit(), recovered.applied());
        // A crash may have kept entries of a new term but lost the hard state. No vote was sent in that term then.
        term = Math.max(hardState.term(), log.lastTerm());
        vote = term == hardState.term() ? hardState.vote() : 0;
        members = new Membership(recovered.snapshot().conf());
        writeTracker =
                new WriteTracker(new HardState(hardState.term(), hardState.vote(), log.committed()), log.lastIndex());
        outbox = new Outbox(config.id());
        logReceiver = new LogReceiver(config.id(), log, writeTracker, outbox);
        campaignDelay = new CampaignDelay(config.electionTicks());
        applyQueue = new ApplyQueue(log, outbox, config.maxMessageBytes());
        resetElectionTimeout();
    }

    // Ticks

    /// Advances the logical clock by one tick.
    public void tick() {
        writeTracker.tick();
        switch (state) {
            case Leader leader -> {
                if (leader.tick() == Leader.TickResult.STEP_DOWN) {
                    becomeFollower(term, 0);
                }
            }
            // The timer stands, because the election cannot go on before this member's request or reply is sent.
            case Follower _, Candidate _ when isSyncingVote() -> campaignDelay.onVoteTick();
            case Follower _, Candidate _ -> {
                if (leaderPausesInSyncs && leader() != 0 && writeTracker.syncTicks() > 0) {
                    campaignDelay.onWriteTick();
                }
                electionElapsed = Math.min(electionElapsed + 1, electionTimeout);
                if (electionElapsed < electionTimeout) {
                    campaignDelayTicks = 0;
                    if (earlyElection != null) {
                        earlyElection.tick();
                        campaignEarly(); // again, because a voter that still held its lease has dropped the request
                    }
                } else if (!delaysCampaign()) {
                    campaign();
                }
            }
        }
    }

    /// Returns whether this member takes part in an election with a vote that is not durable yet.
    private boolean isSyncingVote() {
        return vote != 0 && leader() == 0 && !writeTracker.isDurable(term, vote);
    }

    /// Waits for the [CampaignDelay]. Also lets other members campaign first while evicted entries are unapplied,
    /// because this member would serve no request as the leader until it has applied them. That delay is bounded
    /// too: the others may lack entries.
    private boolean delaysCampaign() {
        int backlogTicks = log.applying() < log.evicted() ? BACKLOG_DELAY_TIMEOUTS * config.electionTicks() : 0;
        boolean awaitsVotes = state instanceof Candidate candidate && candidate.voteKind() == VoteKind.VOTE;
        if (campaignDelayTicks >= backlogTicks + campaignDelay.ticks(awaitsVotes)) {
            return false;
        }
        campaignDelayTicks++;
        return true;
    }

    private void resetElectionTimeout() {
        earlyElection = null;
        electionElapsed = 0;
        electionTimeout = config.electionTicks() + random.nextInt(config.electionTicks());
    }

    // Messages

    /// Processes a message from a peer.
    ///
    /// @return the error if the message was rejected, otherwise null
    public @Nullable StepError step(Message message) {
        var stepError = MessageValidator.validate(message, config.id(), term, state, log);
        if (stepError == null && !isReplyFromNonMember(message)) {
            dispatch(message);
        }
        return stepError;
    }

    /// Requests go only to members, so a reply from a non-member was sent before its removal and is ignored.
    private boolean isReplyFromNonMember(Message message) {
        return switch (message) {
            case Message.AppendAccepted _, Message.AppendRejected _, Message.HeartbeatReply _, Message.VoteReply _ ->
                !members.isMember(message.from());
            default -> false;
        };
    }

    private void dispatch(Message message) {
        if (isPreVoteDuringSync(message)) {
            return;
        }
        if (message instanceof Message.VoteReply reply && isLateVote(reply)) {
            campaignDelay.onLateVote();
        }
        boolean termless = message instanceof Message.Propose || message instanceof Message.ReadIndex;
        if (!termless && message.term() < term) {
            replyToStaleTerm(message);
            return;
        }
        if (!termless && message.term() > term && !handleNewerTerm(message)) {
            return;
        }
        switch (message) {
            case Message.Append append -> {
                followLeader(append.from());
                if (!append.entries().isEmpty()) {
                    // The leader is still appending entries, so cancel the deferred transfer.
                    deferredTransferTerm = 0;
                }
                logReceiver.handleAppend(append);
            }
            case Message.Heartbeat heartbeat -> {
                followLeader(heartbeat.from());
                logReceiver.handleHeartbeat(heartbeat);
            }
            case Message.InstallSnapshot install -> {
                followLeader(install.from());
                handleSnapshot(install);
            }
            case Message.AppendAccepted reply when state instanceof Leader leader -> leader.handleAppendAccepted(reply);
            case Message.AppendRejected reply when state instanceof Leader leader -> leader.handleAppendRejected(reply);
            case Message.HeartbeatReply reply when state instanceof Leader leader -> leader.handleHeartbeatReply(reply);
            case Message.AppendAccepted _, Message.AppendRejected _, Message.HeartbeatReply _ -> {}
            case Message.VoteRequest request -> handleVoteRequest(request);
            case Message.VoteReply reply -> handleVoteReply(reply);
            case Message.Propose propose -> handlePropose(propose);
            case Message.ReadIndex request -> handleReadIndex(request);
            case Message.ReadIndexReply reply -> handleReadIndexReply(reply);
            case Message.TransferLeader transfer -> transferLeader(transfer.from());
            case Message.TimeoutNow _ -> handleTimeoutNow();
            case Message.Health _ -> {}
        }
    }

    /// A granted pre-vote would overtake the election that this member's sync belongs to. A refused one would make
    /// the sender sync the new term, and its vote would wait behind that. Only the candidate itself gets a reply,
    /// since it has given that election up.
    private boolean isPreVoteDuringSync(Message message) {
        return message instanceof Message.VoteRequest request
                && request.campaign() == Campaign.PRE_VOTE
                && request.from() != vote
                && isSyncingVote();
    }

    /// Returns whether a reply is for an election that this member has given up for its next campaign.
    private boolean isLateVote(Message.VoteReply reply) {
        return reply.kind() == VoteKind.VOTE
                && state instanceof Candidate candidate
                && (reply.term() < term || candidate.voteKind() == VoteKind.PRE_VOTE);
    }

    /// Replies to a stale leader or pre-candidate with the current term, so that it steps down. With PreVote or
    /// CheckQuorum no campaign would carry the newer term to it.
    private void replyToStaleTerm(Message message) {
        boolean fromLeader = message instanceof Message.Append || message instanceof Message.Heartbeat;
        if (fromLeader && (config.checkQuorum() || config.preVote())) {
            outbox.send(new Message.AppendAccepted(message.from(), config.id(), term, 0));
        } else if (message instanceof Message.VoteRequest request && request.campaign() == Campaign.PRE_VOTE) {
            outbox.send(new Message.VoteReply(request.from(), config.id(), term, VoteKind.PRE_VOTE, false));
        }
    }

    /// Handles a message with a newer term. Returns false if the message must be ignored.
    private boolean handleNewerTerm(Message message) {
        switch (message) {
            case Message.VoteRequest request
            when request.campaign() != Campaign.TRANSFER && inLeaderLease() -> {
                return false;
            }
            case Message.VoteRequest request when request.campaign() == Campaign.PRE_VOTE -> {}
            case Message.VoteReply reply when reply.kind() == VoteKind.PRE_VOTE && reply.granted() -> {}
            case Message.Append _, Message.Heartbeat _, Message.InstallSnapshot _ ->
                becomeFollower(message.term(), message.from());
            default -> becomeFollower(message.term(), 0);
        }
        return true;
    }

    /// Returns whether the leader lease holds. While it does, vote requests with a newer term are ignored.
    private boolean inLeaderLease() {
        return config.checkQuorum()
                && switch (state) {
                    case Leader _ -> true;
                    case Follower(long leader) -> leader != 0 && electionElapsed < config.electionTicks();
                    case Candidate _ -> false;
                };
    }

    private void becomeFollower(long newTerm, long leader) {
        if (newTerm != term) {
            term = newTerm;
            vote = 0;
            campaignDelay.onNewElection();
        }
        state = new Follower(leader);
        resetElectionTimeout();
    }

    /// Records `sender` as the leader of the current term and resets the election timer.
    private void followLeader(long sender) {
        forgottenLeaderTerm = -1;
        campaignDelay.onLeader();
        switch (state) {
            case Follower(long leader) when leader == sender -> electionElapsed = 0;
            case Follower(long leader) when leader == 0 -> becomeFollower(term, sender);
            case Candidate _ -> becomeFollower(term, sender);
            case Follower _, Leader _ ->
                throw new IllegalStateException("members " + leader() + " and " + sender + " lead term " + term);
        }
    }

    // Snapshots

    private void handleSnapshot(Message.InstallSnapshot install) {
        // Ignore the snapshot while older configuration changes are pending, because they would be applied on top of
        // its configuration. The leader retries.
        if (pendingConfChanges.isEmpty() && logReceiver.handleSnapshot(install)) {
            members = new Membership(install.snapshot().meta().conf());
            applyQueue.reset();
        }
    }

    // Elections

    /// Starts an election as if the election timeout had elapsed, provided that this member is eligible.
    public void campaign() {
        campaign(config.preVote() ? Campaign.PRE_VOTE : Campaign.ELECTION);
    }

    /// Allows or forbids campaigns of every kind. Forbidding them ends the one in progress.
    public void allowCampaigns(boolean allowed) {
        campaignsAllowed = allowed;
        if (!allowed && state instanceof Candidate) {
            becomeFollower(term, 0);
        }
    }

    /// Tells whether the leader may be etcd, which sends no heartbeat while it syncs. This member then does not count
    /// the time of its own slow syncs as the leader's silence. That is the default.
    public void setLeaderPausesInSyncs(boolean pauses) {
        leaderPausesInSyncs = pauses;
    }

    /// Returns whether this member's election timeout has passed. That lasts only if it cannot campaign, or waits to.
    public boolean hasElectionTimedOut() {
        return !(state instanceof Leader) && electionElapsed >= electionTimeout;
    }

    /// Reports that the process of `peer` seems to be gone. If it is the leader, this member drops its lease and
    /// starts a pre-vote, which succeeds only if a quorum has done the same. Term, vote and election timer do not
    /// change.
    ///
    /// @return whether `peer` was the leader
    public boolean forgetLeader(long peer) {
        if (!(state instanceof Follower(long leader)) || leader != peer) {
            return false;
        }
        state = new Follower(0);
        forgottenLeaderTerm = term;
        earlyElection = new EarlyElection(config.id(), peer, members, log);
        campaignEarly();
        return true;
    }

    /// Returns whether the current term may have begun before the previous leader's lease had run out.
    public boolean followsForgottenLeader() {
        return forgottenLeaderTerm >= 0 && term > forgottenLeaderTerm;
    }

    private boolean canCampaignEarly() {
        return members.isVoter(config.id()) && canCampaign() && log.applying() >= log.evicted();
    }

    private void campaignEarly() {
        if (earlyElection != null && earlyElection.isDue() && canCampaignEarly()) {
            requestVotes(Campaign.PRE_VOTE);
        }
    }

    /// Handles `TimeoutNow`. If the leader is transferring because it was removed, this member may not have applied
    /// that change yet. The campaign is then deferred and not dropped, because the leader may be unreachable by the
    /// time the change is applied.
    private void handleTimeoutNow() {
        boolean isFollower = state instanceof Follower;
        if (isFollower && log.hasUnappliedConfChange()) {
            deferredTransferTerm = term;
        } else if (isFollower) {
            campaign(Campaign.TRANSFER);
        }
    }

    private void campaign(Campaign campaign) {
        if (members.isVoter(config.id())) {
            startElection(campaign);
        }
    }

    /// Returns false while a snapshot or a committed configuration change is unapplied, because either may change
    /// the set of voters.
    private boolean canCampaign() {
        boolean hasUnappliedConf = log.applied() < log.base() || log.hasUnappliedConfChange();
        return campaignsAllowed && !(state instanceof Leader || hasUnappliedConf || term == Long.MAX_VALUE);
    }

    /// Starts a pre-vote or an election, if this member can.
    private void startElection(Campaign campaign) {
        if (canCampaign()) {
            resetElectionTimeout();
            campaignDelay.onNewElection();
            requestVotes(campaign);
        }
    }

    private void requestVotes(Campaign campaign) {
        long electionTerm = term + 1;
        var candidate = new Candidate(campaign, writeTracker.nextSequence());
        state = candidate;
        if (campaign == Campaign.PRE_VOTE) {
            candidate.record(config.id(), Quorum.Vote.YES);
        } else {
            term = electionTerm;
            vote = config.id();
        }
        for (long voter : members.memberIds()) {
            if (voter != config.id() && members.isVoter(voter)) {
                var request = new Message.VoteRequest(
                        voter, config.id(), electionTerm, campaign, log.lastTerm(), log.lastIndex());
                if (campaign == Campaign.PRE_VOTE) {
                    outbox.send(request);
                } else {
                    outbox.sendWhenDurable(request);
                }
            }
        }
        tallyVotes(candidate);
    }

    private void tallyVotes(Candidate candidate) {
        switch (candidate.voteResult(members)) {
            case PENDING -> {}
            case LOST -> {
                if (earlyElection == null) {
                    becomeFollower(term, 0);
                }
            }
            case WON -> {
                if (candidate.campaign == Campaign.PRE_VOTE) {
                    startElection(Campaign.ELECTION);
                } else {
                    campaignDelay.onLeader();
                    state = new Leader(config, term, log, writeTracker, outbox, members);
                }
            }
        }
    }

    private void handleVoteRequest(Message.VoteRequest request) {
        boolean preVote = request.campaign() == Campaign.PRE_VOTE;
        if (preVote && earlyElection != null && request.term() == term + 1 && canCampaignEarly()) {
            if (earlyElection.contests(request)) {
                campaignEarly();
                return;
            }
            state = new Follower(0);
        }
        boolean canVote = vote == request.from() || (vote == 0 && leader() == 0) || (preVote && request.term() > term);
        boolean granted = canVote && log.isUpToDate(request.lastTerm(), request.lastIndex());
        long replyTerm = granted ? request.term() : term;
        if (preVote) {
            var reply = new Message.VoteReply(request.from(), config.id(), replyTerm, VoteKind.PRE_VOTE, granted);
            if (isSyncingVote()) {
                outbox.sendWhenDurable(reply); // behind the vote, which shows the candidate that it was too early
            } else {
                outbox.send(reply);
            }
        } else {
            if (granted) {
                vote = request.from();
                electionElapsed = 0;
            } else if (vote == config.id() && !EarlyElection.ranksAbove(config.id(), log, request)) {
                campaignDelay.yieldToRival();
            }
            outbox.sendWhenDurable(
                    new Message.VoteReply(request.from(), config.id(), replyTerm, VoteKind.VOTE, granted));
        }
        if (canVote && !granted) {
            campaignAsNonVoter(request.from());
        }
    }

    /// Campaigns as a non-voter after denying a vote to a voter with a shorter log. When one of two voters is being
    /// added or removed, it may be the only member with the latest entries while not being a voter in its own
    /// configuration, and the other cannot win without its vote. It therefore gets elected, brings the other member
    /// up to date, and transfers leadership if it is still not a voter.
    private void campaignAsNonVoter(long candidate) {
        if (!members.isVoter(config.id()) && members.isVoter(candidate) && leader() == 0) {
            startElection(config.preVote() ? Campaign.PRE_VOTE : Campaign.ELECTION);
        }
    }

    private void handleVoteReply(Message.VoteReply reply) {
        if (!(state instanceof Candidate candidate) || candidate.voteKind() != reply.kind()) {
            return;
        }
        // etcd 3.2 grants a pre-vote with its own term instead of the requested one, so both terms are accepted.
        boolean wrongTerm = reply.kind() == VoteKind.PRE_VOTE && reply.granted() && reply.term() - term > 1;
        if (wrongTerm || !members.isVoter(reply.from())) {
            return;
        }
        candidate.record(reply.from(), reply.granted() ? Quorum.Vote.YES : Quorum.Vote.NO);
        tallyVotes(candidate);
    }

    /// Asks the leader, which may be this member, to transfer leadership to `target`. The result shows only in
    /// [#status].
    public void transferLeader(long target) {
        switch (state) {
            case Leader leader -> leader.transferTo(target);
            case Follower(long leader)
            when leader != 0 && leader != target -> outbox.send(new Message.TransferLeader(leader, target, term));
            case Follower _, Candidate _ -> {}
        }
    }

    /// If this member is the leader, transfers leadership to another voter once a quorum without this member has
    /// shown that it accepts writes. The result shows only in [#status].
    public void stepDown() {
        if (state instanceof Leader leader) {
            leader.stepDown();
        }
    }

    /// Returns the target of this leader's transfer in progress, or 0 if there is none.
    public long transferee() {
        return state instanceof Leader leader ? leader.transferee() : 0;
    }

    /// Returns whether this member is the leader and a peer waits for its snapshot.
    public boolean isSendingSnapshot() {
        return state instanceof Leader leader && leader.isSendingSnapshot();
    }

    /// Returns whether the configuration is joint, or the log has a change to it that is not yet applied.
    public boolean isReconfiguring() {
        return members.isJoint() || log.hasConfChange(log.applied() + 1, log.lastIndex());
    }

    /// Returns whether this member is the leader and the match index of `member` is at least 90% of its own.
    public boolean isCaughtUp(long member) {
        return state instanceof Leader leader && leader.isCaughtUp(member);
    }

    // Proposals and reads

    /// Proposes a request to the state machine.
    public ProposalResult propose(byte[] data) {
        return propose(EntryType.NORMAL, data, 0);
    }

    /// Like [#propose(byte[])], but the entry is appended in the current term or never. A remote leader must
    /// support the fence of [Message.Propose].
    public ProposalResult proposeFenced(byte[] data) {
        return propose(EntryType.NORMAL, data, term);
    }

    /// Proposes a configuration change, with `encoded` as the entry's data. A change that would remove the last
    /// voter is rejected.
    public ProposalResult proposeConfChange(ConfChange change, byte[] encoded) {
        if (members.hasVoters() && !members.with(change).hasVoters()) {
            return new ProposalResult.Refused(ProposalResult.Reason.LAST_VOTER);
        }
        return propose(EntryType.CONF_CHANGE, encoded, 0);
    }

    /// Like [#proposeConfChange(ConfChange, byte[])], for a [ConfChangeV2]. All members must support that format.
    public ProposalResult proposeConfChange(ConfChangeV2 change, byte[] encoded) {
        if (change.leavesJoint() != members.isJoint()) {
            return new ProposalResult.Refused(ProposalResult.Reason.CONFIGURATION_PENDING);
        }
        return propose(EntryType.CONF_CHANGE_V2, encoded, 0);
    }

    private ProposalResult propose(EntryType type, byte[] data, long fenceTerm) {
        return switch (state) {
            case Leader leader -> leader.propose(type, data);
            case Follower(long leader)
            when leader != 0 -> {
                outbox.forward(leader, fenceTerm, new Message.Payload(type, data));
                yield new ProposalResult.Forwarded(leader);
            }
            case Follower _, Candidate _ -> new ProposalResult.Refused(ProposalResult.Reason.NO_LEADER);
        };
    }

    /// Returns whether a proposal would now be appended or forwarded, ignoring size limits. Returns false if there
    /// is no leader or a leadership transfer is in progress; callers should then hold their proposals and retry.
    public boolean acceptsProposals() {
        return switch (state) {
            case Leader leader -> leader.acceptsProposals();
            case Follower(long leader) -> leader != 0;
            case Candidate _ -> false;
        };
    }

    /// Handles forwarded proposals. Rejected ones are dropped, because the sender expects no response. A follower
    /// forwards them under its own ID, because the original sender may have become the leader.
    private void handlePropose(Message.Propose propose) {
        if (propose.term() != 0 && !(state instanceof Leader && propose.term() == term)) {
            return;
        }
        switch (state) {
            case Leader leader -> {
                for (var payload : propose.payloads()) {
                    leader.propose(payload.type(), payload.data());
                }
            }
            case Follower(long leader)
            when leader != 0 -> propose.payloads().forEach(payload -> outbox.forward(leader, 0, payload));
            case Follower _, Candidate _ -> {}
        }
    }

    /// Requests a read index. The result arrives in [Ready#readStates], unless the leader changes or there is none.
    /// `requestId` must not be 0 and should be unique.
    ///
    /// The leader may count the requester towards the quorum that confirms it. It does not for a
    /// [Message.ReadIndex] whose context has another length than the 8 bytes of a request ID.
    public void readIndex(long requestId) {
        handleReadIndex(new Message.ReadIndex(config.id(), config.id(), ReadOnlyQueue.encode(requestId)));
    }

    /// Handles a ReadIndex request. A follower forwards only its own requests. It drops those of other members,
    /// which mistook it for the leader and will retry. If it forwarded a request under the ID of a member that has
    /// since been removed, the transport would report this member as removed.
    private void handleReadIndex(Message.ReadIndex request) {
        switch (state) {
            case Leader leader -> leader.readIndex(request.from(), request.context());
            case Follower(long leader)
            when leader != 0 && request.from() == config.id() ->
                outbox.send(new Message.ReadIndex(leader, config.id(), request.context()));
            case Follower _, Candidate _ -> {}
        }
    }

    private void handleReadIndexReply(Message.ReadIndexReply reply) {
        long requestId = ReadOnlyQueue.decode(reply.context());
        if (requestId != 0 && state instanceof Follower(long leader) && leader == reply.from()) {
            outbox.addReadState(new ReadState(requestId, reply.index()));
        }
    }

    // Feedback from the caller

    /// Reports that a write and all earlier ones are durable.
    public void onPersisted(Persisted token) {
        writeTracker.onPersisted(token);
        switch (state) {
            case Leader leader -> leader.maybeCommit();
            case Candidate candidate
            when candidate.voteKind() == VoteKind.VOTE && token.sequence() >= candidate.ownVoteWriteSequence -> {
                candidate.record(config.id(), Quorum.Vote.YES);
                tallyVotes(candidate);
            }
            case Candidate _, Follower _ -> {}
        }
    }

    /// Reports that all entries up to `index` are applied, including configuration changes.
    public void appliedTo(long index) {
        if (!pendingConfChanges.isEmpty() && pendingConfChanges.getFirst() <= index) {
            throw new IllegalStateException("applied " + index + ", but the configuration change at "
                    + pendingConfChanges.getFirst() + " was not confirmed");
        }
        log.appliedTo(index);
        if (state instanceof Leader leader) {
            leader.maybeLeaveJoint();
        } else if (deferredTransferTerm == term && !log.hasUnappliedConfChange()) {
            deferredTransferTerm = 0;
            handleTimeoutNow();
        }
    }

    /// Applies a committed configuration change. An invalid change must be passed with node ID 0.
    ///
    /// @return the new configuration
    public ConfState applyConfChange(ConfChange change) {
        return reconfigure(members.with(change));
    }

    /// Like [#applyConfChange(ConfChange)], for a [ConfChangeV2]. An invalid change must be passed as
    /// [ConfChangeV2#NO_OP].
    public ConfState applyConfChange(ConfChangeV2 change) {
        return reconfigure(members.with(change));
    }

    private ConfState reconfigure(Membership newMembers) {
        var index = pendingConfChanges.poll();
        members = newMembers;
        if (state instanceof Leader leader) {
            if (index != null) {
                leader.onConfChangeApplied(index);
            }
            leader.reconfigure(members);
        }
        return members.conf();
    }

    /// Returns the current configuration.
    public ConfState confState() {
        return members.conf();
    }

    /// Reports that a message to `peer` could not be sent.
    public void reportUnreachable(long peer) {
        if (state instanceof Leader leader) {
            leader.onUnreachable(peer);
        }
    }

    /// Reports that the transport has delivered the snapshot to `peer`.
    public void reportSnapshotSent(long peer) {
        if (state instanceof Leader leader) {
            leader.onSnapshotSent(peer);
        }
    }

    /// Reports that the transport has failed to deliver the snapshot to `peer`.
    public void reportSnapshotFailed(long peer) {
        if (state instanceof Leader leader) {
            leader.onSnapshotFailed(peer);
        }
    }

    /// Compacts the log up to and including `index`, which must be applied. Does nothing if it is already
    /// compacted.
    public void compact(long index) {
        log.compact(index);
    }

    /// Compacts the log after a snapshot at `index`, which must be applied. Retains the last `keepEntries` entries
    /// up to `index`, or fewer if their data exceeds `keepBytes`.
    public void compactBehind(long index, long keepEntries, long keepBytes) {
        log.compact(log.compactionIndex(index, keepEntries, keepBytes));
    }

    /// Compacts the applied entries that all members have replicated, except for the last `keepEntries`. Does
    /// nothing unless this member is the leader.
    public void compactReplicated(long keepEntries) {
        if (state instanceof Leader leader) {
            log.compact(Math.min(leader.minMatch(), log.applied()) - keepEntries);
        }
    }

    // Eviction

    /// Like [#compactBehind], but the entries stay in the log, and are fetched from disk if a peer needs them.
    public void evictBehind(long index, long keepEntries, long keepBytes) {
        log.evict(Math.min(log.compactionIndex(index, keepEntries, keepBytes), durableCommit()));
    }

    /// Evicts applied and durable entries, until at most `keepEntries` of them and `keepBytes` in all are in
    /// memory. A leader also keeps those that a peer lacks.
    public void evictApplied(long keepEntries, long keepBytes) {
        long limit = Math.min(log.applied(), durableCommit());
        if (state instanceof Leader leader) {
            limit = Math.min(limit, leader.minMatch());
        }
        log.evict(Math.max(limit - keepEntries, log.evictionIndex(limit, keepBytes)));
    }

    /// Evicts the oldest entries, applied or not, until at most `maxBytes` remain in memory. Entries that are not
    /// yet committed and durable stay.
    public void evictBeyond(long maxBytes) {
        log.evict(log.evictionIndex(durableCommit(), maxBytes));
    }

    /// Supplies the result of a fetch. It is ignored if it is no longer needed.
    ///
    /// @return false if the entries are not those of the log; this counts as [#onFetchFailed]
    /// @throws IllegalStateException in that case, if the entries are to be applied
    public boolean onFetched(Fetch fetch, List<Entry> entries) {
        if (applyQueue.isAwaiting(fetch)) {
            if (!log.isValidFetchResult(fetch, entries)) {
                throw new IllegalStateException(
                        "the entries on disk from index " + fetch.from() + " are not the log's");
            }
            applyQueue.onFetched(entries);
        } else if (state instanceof Leader leader && leader.completeFetch(fetch)) {
            if (!log.isValidFetchResult(fetch, entries)) {
                fallBackToSnapshot(leader, fetch);
                return false;
            }
            leader.sendFetched(fetch.peer(), entries);
        }
        return true;
    }

    /// Reports that entries could not be read. A peer that needs them gets a snapshot instead.
    ///
    /// @return false if this member must apply the entries, and therefore cannot continue
    public boolean onFetchFailed(Fetch fetch) {
        if (state instanceof Leader leader && leader.completeFetch(fetch)) {
            fallBackToSnapshot(leader, fetch);
        }
        return !applyQueue.isAwaiting(fetch);
    }

    private void fallBackToSnapshot(Leader leader, Fetch fetch) {
        log.compact(Math.min(fetch.from(), log.applied()));
        leader.pause(fetch.peer(), fetch.from());
    }

    /// Announces that the disk may hold entries up to the recovered snapshot. A peer that needs them then gets no
    /// snapshot until [#addOlderEntries] is called. Must precede any compaction.
    public void expectOlderEntries() {
        log.expectOlderEntries();
    }

    /// Returns whether a peer waits for [#addOlderEntries].
    public boolean needsOlderEntries() {
        return log.mayHaveOlderEntries() && state instanceof Leader leader && leader.needsOlderEntries();
    }

    /// Extends the log backwards, unless it was compacted or replaced since [#expectOlderEntries].
    ///
    /// @param older the entries on disk that end at the recovered snapshot, or null if there are none
    public void addOlderEntries(@Nullable LogOutline older) {
        log.prepend(older);
    }

    /// Stops or resumes the delivery of entries in [Ready#committedEntries]. Undelivered entries can be evicted.
    public void pauseApply(boolean paused) {
        applyQueue.setPaused(paused);
    }

    /// Delivers the committed entries up to `index` before they are locally durable, except for configuration
    /// changes. The caller must keep their effects out of its files until [#durableIndex] covers them.
    public void allowEarlyApply(long index) {
        earlyApplyIndex = index;
    }

    // Output

    /// Returns whether [#ready] would return any work. A leader builds its messages here, so call this after a
    /// batch of inputs and not after each one.
    public boolean hasReady() {
        flush();
        return !outbox.isEmpty() || hasWrite() || applyQueue.hasNext(maxApplicableIndex());
    }

    private void flush() {
        if (state instanceof Leader leader) {
            leader.flush();
        }
        applyQueue.flush(maxApplicableIndex());
    }

    /// Returns the pending work. Each item is returned only once.
    public Ready ready() {
        flush();
        if (outbox.hasMessagesAwaitingWrite() && !hasWrite() && writeTracker.isIdle()) {
            outbox.releaseMessagesAwaitingWrite();
        }
        var write = hasWrite() || outbox.hasMessagesAwaitingWrite() ? takeWrite() : null;
        var committedEntries = applyQueue.next(maxApplicableIndex());
        for (var entry : committedEntries) {
            if (entry.type() != EntryType.NORMAL) {
                pendingConfChanges.add(entry.index());
            }
        }
        return new Ready(outbox.takeImmediate(), write, committedEntries, outbox.takeReads(), outbox.takeFetches());
    }

    private long maxApplicableIndex() {
        long durable = writeTracker.durableIndex();
        long early = Math.min(earlyApplyIndex, writeTracker.safeCommit(members, log));
        // A received snapshot reaches the state machine only after its write.
        boolean appliesEarly = early > durable && durable >= log.base() && !log.hasConfChange(durable + 1, early);
        return appliesEarly ? early : durableCommit();
    }

    private long durableCommit() {
        return Math.min(writeTracker.safeCommit(members, log), writeTracker.durableIndex());
    }

    private boolean hasWrite() {
        return writeTracker.writtenIndex() < log.lastIndex()
                || logReceiver.hasSnapshot()
                || writeTracker.hardState().commit() != log.committed()
                || hasNewTermOrVote();
    }

    private boolean hasNewTermOrVote() {
        return writeTracker.hardState().term() != term
                || writeTracker.hardState().vote() != vote;
    }

    private Ready.Write takeWrite() {
        var entries = log.slice(writeTracker.writtenIndex() + 1, log.lastIndex());
        var snapshot = logReceiver.takeSnapshot();
        boolean sync = !entries.isEmpty() || snapshot != null || hasNewTermOrVote() || commitsTwoVoterConfChange();
        var hardState = new HardState(term, vote, log.committed());
        var token = writeTracker.issue(hardState, log.lastIndex());
        return new Ready.Write(hardState, entries, snapshot, outbox.takeAwaitingWrite(), token, sync);
    }

    private boolean commitsTwoVoterConfChange() {
        return members.hasTwoVoters()
                && log.hasConfChange(writeTracker.hardState().commit() + 1, log.committed());
    }

    public Status status() {
        return new Status(config.id(), term, leader(), role(), log.committed(), log.applied(), log.lastIndex());
    }

    private Role role() {
        return switch (state) {
            case Follower _ -> Role.FOLLOWER;
            case Candidate candidate -> candidate.voteKind() == VoteKind.PRE_VOTE ? Role.PRE_CANDIDATE : Role.CANDIDATE;
            case Leader _ -> Role.LEADER;
        };
    }

    private long leader() {
        return switch (state) {
            case Follower(long leader) -> leader;
            case Candidate _ -> 0;
            case Leader _ -> config.id();
        };
    }

    /// Returns the index of the first entry in the log, or the last index plus one if the log is empty.
    public long firstIndex() {
        return log.firstIndex();
    }

    public long lastIndex() {
        return log.lastIndex();
    }

    /// Returns the index before the first uncommitted configuration change, or the last index if there is none.
    public long lastIndexBeforeUncommittedConfChange() {
        return log.lastIndexBeforeUncommittedConfChange();
    }

    /// Returns the index of the first entry that is not evicted, or the last index plus one if there is none.
    public long firstIndexInMemory() {
        return log.evicted() + 1;
    }

    /// Returns the size of the committed entries that were not yet delivered for applying, in memory or on disk.
    public long backlogBytes() {
        return log.backlogBytes();
    }

    /// Returns the highest index that all members are known to have, or -1 if this member is not the leader.
    public long replicatedIndex() {
        return state instanceof Leader leader ? leader.minMatch() : -1;
    }

    /// Returns the highest index up to which this member's log is durable.
    public long durableIndex() {
        return writeTracker.durableIndex();
    }

    /// Returns the highest index that `member` is known to have synced, or 0 if this member is not the leader.
    public long matchIndex(long member) {
        return state instanceof Leader leader ? leader.match(member) : 0;
    }

    /// Like [#matchIndex], for a quorum without this member.
    public long peerQuorumIndex() {
        return state instanceof Leader leader ? leader.peerQuorumMatch() : 0;
    }

    /// Returns the highest value that a quorum of the voters has reached.
    public long quorumValue(LongUnaryOperator valueOfVoter) {
        return members.quorumValue(valueOfVoter);
    }

    /// Returns the total data size of the entries in memory.
    public long logBytes() {
        return log.bytes();
    }

    /// Returns the total data size of the leader's uncommitted entries, or 0 if this member is not the leader.
    public long uncommittedBytes() {
        return state instanceof Leader leader ? leader.uncommittedBytes() : 0;
    }

    /// Returns the term of the entry at `index`.
    ///
    /// @throws IllegalStateException if `index` is not between `firstIndex - 1` and `lastIndex`
    public long termAt(long index) {
        return log.termAt(index);
    }
}
