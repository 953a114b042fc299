package dev.cetera.raft;

import java.util.List;

/// A raft message between members. Each record corresponds to a raftpb message type; a type whose meaning depends on
/// the reject flag may have one record for each value.
///
/// | record | raftpb type | fields beyond `to`, `from`, `term` |
/// |---|---|---|
/// | [Propose] | 2 MsgProp | entries (type and data only) |
/// | [Append] | 3 MsgApp | logTerm, index, entries, commit |
/// | [AppendAccepted] | 4 MsgAppResp | index |
/// | [AppendRejected] | 4 MsgAppResp, reject | index, rejectHint, logTerm |
/// | [VoteRequest] | 5 MsgVote, 17 MsgPreVote | logTerm, index, context |
/// | [VoteReply] | 6 MsgVoteResp, 18 MsgPreVoteResp | reject |
/// | [InstallSnapshot] | 7 MsgSnap | snapshot |
/// | [Heartbeat] | 8 MsgHeartbeat | commit, context |
/// | [HeartbeatReply] | 9 MsgHeartbeatResp | context |
/// | [TransferLeader] | 13 MsgTransferLeader | |
/// | [TimeoutNow] | 14 MsgTimeoutNow | |
/// | [ReadIndex] | 15 MsgReadIndex | entries[0].data |
/// | [ReadIndexReply] | 16 MsgReadIndexResp | index, entries[0].data |
/// | [Health] | 100, which only Cetera has | context |
public sealed interface Message {
    /// The empty context, which is an absent or empty field on the wire.
    byte[] NO_CONTEXT = new byte[0];

    /// Returns the recipient's ID.
    long to();

    /// Returns the sender's ID.
    long from();

    /// Returns the sender's term, or 0 for a message that carries none.
    long term();

    /// Returns whether newer etcd releases forward this message with its original sender ID. Such a message may
    /// arrive through another member, and may even return to its sender if that has become the leader.
    default boolean isForwardable() {
        return this instanceof Propose || this instanceof ReadIndex || this instanceof TransferLeader;
    }

    /// Returns whether only a peer that has announced Cetera's failover extensions may receive this message. An etcd
    /// follower panics on a fenced proposal.
    default boolean isExtension() {
        return this instanceof Health || (this instanceof Propose && term() != 0);
    }

    /// A proposed entry, before the leader assigns its term and index.
    record Payload(EntryType type, byte[] data) {}

    /// Proposals that a follower forwards to the leader. There is no response: the proposer learns of success only
    /// when its entry is committed.
    ///
    /// @param term the fence: only the leader of this term may append the proposals, and no member forwards them.
    ///     0 for no fence, as in etcd
    record Propose(long to, long from, long term, List<Payload> payloads) implements Message {
        public Propose {
            payloads = List.copyOf(payloads);
        }

        public Propose(long to, long from, List<Payload> payloads) {
            this(to, from, 0, payloads);
        }
    }

    /// Replicates the entries, possibly none, that follow the entry with `prevIndex` and `prevTerm` (§5.3).
    record Append(long to, long from, long term, long prevTerm, long prevIndex, List<Entry> entries, long commit)
            implements Message {
        /// Returns the index of the last entry, or `prevIndex` if there are no entries.
        public long lastIndex() {
            return prevIndex + entries.size();
        }
    }

    /// Confirms that the sender's durable log matches the leader's up to `index`. With index 0 and a newer term, it
    /// makes a stale leader step down.
    record AppendAccepted(long to, long from, long term, long index) implements Message {}

    /// Reports that the sender has no entry at `index` with the expected term. The logs cannot match after `hint`.
    /// `hintTerm` is the sender's term at `hint`, or 0 if unknown; etcd 3.4 and earlier never set it.
    record AppendRejected(long to, long from, long term, long index, long hint, long hintTerm) implements Message {}

    /// The type of a campaign.
    enum Campaign {
        /// Asks whether the sender could win an election at `term`. Receivers change neither their term nor their vote.
        PRE_VOTE,
        ELECTION,
        /// An election that the leader requested for a leadership transfer. It overrides the leader lease.
        TRANSFER
    }

    /// Requests a vote in `term` for a candidate whose log ends at `lastIndex` and `lastTerm` (§5.2, §5.4.1).
    record VoteRequest(long to, long from, long term, Campaign campaign, long lastTerm, long lastIndex)
            implements Message {}

    /// The kind of vote that a reply refers to.
    enum VoteKind {
        PRE_VOTE,
        VOTE
    }

    /// The response to a [VoteRequest]. `term` is the request's term if the vote is granted, and the sender's
    /// otherwise.
    record VoteReply(long to, long from, long term, VoteKind kind, boolean granted) implements Message {}

    /// Replaces the receiver's log and state. In [Ready#messages] the data is empty, and the metadata gives the lowest
    /// acceptable index. The transport substitutes a snapshot at that index or later.
    record InstallSnapshot(long to, long from, long term, Snapshot snapshot) implements Message {}

    /// The leader's heartbeat. `commit` never exceeds the receiver's match index. The receiver echoes `context`.
    record Heartbeat(long to, long from, long term, long commit, byte[] context) implements Message {}

    record HeartbeatReply(long to, long from, long term, byte[] context) implements Message {}

    /// Asks the leader to transfer leadership to `from`.
    record TransferLeader(long to, long from, long term) implements Message {}

    /// Instructs the transferee to start an election immediately.
    record TimeoutNow(long to, long from, long term) implements Message {}

    /// A follower's request for a read index (§6.4 of the thesis).
    record ReadIndex(long to, long from, byte[] context) implements Message {
        @Override
        public long term() {
            return 0;
        }
    }

    /// The response to a [ReadIndex], with the request's `context`. Once `index` is applied, a read sees every
    /// write that was acknowledged before the request.
    record ReadIndexReply(long to, long from, long term, long index, byte[] context) implements Message {}

    /// A member's report on its disk and its links. It shares raft's connections, and raft ignores it.
    record Health(long to, long from, byte[] report) implements Message {
        @Override
        public long term() {
            return 0;
        }
    }
}
