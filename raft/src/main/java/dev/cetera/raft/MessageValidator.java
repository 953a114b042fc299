package dev.cetera.raft;

import dev.cetera.raft.Message.VoteKind;
import dev.cetera.raft.StepError.Reason;
import org.jspecify.annotations.Nullable;

/// Detects messages that a correct member would never send: those that contradict themselves or the locally committed
/// log.
///
/// Validation precedes any state change, so a message is accepted entirely or not at all. etcd stops when a peer
/// contradicts its state; this member drops the message and continues. A member that lost acknowledged entries rejects
/// the heartbeats that assume them, which lets the caller detect the loss.
///
/// A sender outside the configuration is not an error: a lagging member may not know its leader yet.
final class MessageValidator {
    /// The highest term that a message may jump to directly. Above it, one message may raise the term only by a
    /// bounded increment, which prevents overflow.
    private static final long MAX_UNCHECKED_TERM = 1L << 62;

    private static final long MAX_TERM_INCREMENT = 1L << 32;

    /// The highest snapshot index accepted, so that the indexes after a snapshot cannot overflow.
    private static final long MAX_SNAPSHOT_INDEX = 1L << 62;

    /// Limits the context of a ReadIndex request, which is held in memory until it is confirmed. etcd uses 8 bytes.
    private static final int MAX_CONTEXT_BYTES = 1 << 10;

    private MessageValidator() {}

    /// Validates a message received by the member `self`. Returns the error, or null if the message is valid.
    static @Nullable StepError validate(Message message, long self, long term, RoleState state, Log log) {
        var reason = rejectionReason(message, self, term, state, log);
        if (reason == null) {
            return null;
        }
        String text = "member " + Long.toUnsignedString(self, 16) + " in term " + term + " with log range ["
                + log.firstIndex() + ", " + log.lastIndex() + "], committed " + log.committed() + ", rejected "
                + describe(message);
        return new StepError(reason, message.from(), text);
    }

    private static @Nullable Reason rejectionReason(Message message, long self, long term, RoleState state, Log log) {
        if (message.to() != self || message.from() == 0) {
            return Reason.MISDIRECTED;
        }
        if (message.from() == self && !message.isForwardable()) {
            return Reason.DUPLICATE_MEMBER_ID;
        }
        if (message.term() < 0 || isMalformed(message, self)) {
            return Reason.MALFORMED;
        }
        if (message.term() < term) {
            return null;
        }
        if (message.term() > term
                && message.term() > MAX_UNCHECKED_TERM
                && message.term() - term > MAX_TERM_INCREMENT) {
            return Reason.TERM_TOO_HIGH;
        }
        if (isFromSecondLeader(message, term, state)) {
            return Reason.SECOND_LEADER;
        }
        return checkAgainstState(message, term, state, log);
    }

    // Internal consistency

    private static boolean isMalformed(Message message, long self) {
        return switch (message) {
            case Message.Append append -> isMalformed(append);
            case Message.Heartbeat heartbeat -> heartbeat.term() < 1 || heartbeat.commit() < 0;
            case Message.InstallSnapshot install ->
                install.term() < 1 || isMalformed(install.snapshot().meta(), install.term(), self);
            // A candidate's term is higher than that of every entry in its log.
            case Message.VoteRequest request ->
                request.lastIndex() < 0 || request.lastTerm() < 0 || request.lastTerm() >= request.term();
            case Message.TimeoutNow timeoutNow -> timeoutNow.term() < 1;
            case Message.AppendAccepted reply -> reply.index() < 0;
            case Message.AppendRejected reply -> reply.index() < 0 || reply.hint() < 0 || reply.hintTerm() < 0;
            case Message.ReadIndexReply reply -> reply.index() < 0;
            case Message.ReadIndex request -> request.context().length > MAX_CONTEXT_BYTES;
            case Message.VoteReply _,
                    Message.HeartbeatReply _,
                    Message.Propose _,
                    Message.TransferLeader _,
                    Message.Health _ -> false;
        };
    }

    private static boolean isMalformed(Message.Append append) {
        if (append.term() < 1 || append.prevIndex() < 0 || append.prevTerm() < 0 || append.commit() < 0) {
            return true;
        }
        long index = append.prevIndex();
        long term = append.prevTerm();
        for (var entry : append.entries()) {
            // An index that overflows is negative and matches no entry.
            if (entry.index() != ++index || entry.term() < term) {
                return true;
            }
            term = entry.term();
        }
        return term > append.term();
    }

    private static boolean isMalformed(SnapshotMeta meta, long leaderTerm, long self) {
        var conf = meta.conf();
        boolean containsSelf = conf.voters().contains(self)
                || conf.learners().contains(self)
                || conf.votersOutgoing().contains(self);
        boolean inRange = meta.index() >= 1
                && meta.index() <= MAX_SNAPSHOT_INDEX
                && meta.term() >= 1
                && meta.term() <= leaderTerm;
        return !inRange || conf.voters().isEmpty() || !containsSelf;
    }

    // Consistency with the local state

    private static boolean isFromSecondLeader(Message message, long term, RoleState state) {
        boolean fromLeader = message instanceof Message.Append
                || message instanceof Message.Heartbeat
                || message instanceof Message.InstallSnapshot
                || message instanceof Message.TimeoutNow;
        return fromLeader
                && message.term() == term
                && switch (state) {
                    case Leader _ -> true;
                    case RoleState.Follower(long leader) -> leader != 0 && leader != message.from();
                    case RoleState.Candidate _ -> false;
                };
    }

    private static @Nullable Reason checkAgainstState(Message message, long term, RoleState state, Log log) {
        return switch (message) {
            case Message.Append append when conflicts(append, log) -> Reason.CONFLICTS_WITH_COMMITTED;
            case Message.Heartbeat heartbeat when heartbeat.commit() > log.lastIndex() -> Reason.COMMIT_OUT_OF_RANGE;
            case Message.InstallSnapshot install
            when conflicts(install.snapshot().meta(), log) -> Reason.CONFLICTS_WITH_COMMITTED;
            // This member cannot have requested votes in a future term, because it persists the term first.
            case Message.VoteReply reply
            when reply.kind() == VoteKind.VOTE && reply.granted() && reply.term() > term -> Reason.MALFORMED;
            case Message.AppendAccepted reply
            when state instanceof Leader && reply.term() == term && reply.index() > log.lastIndex() ->
                Reason.INDEX_OUT_OF_RANGE;
            case Message.AppendRejected reply
            when state instanceof Leader && reply.term() == term && reply.index() > log.lastIndex() ->
                Reason.INDEX_OUT_OF_RANGE;
            default -> null;
        };
    }

    /// Returns whether the append conflicts with a committed entry. Every leader of the current or a later term has
    /// all committed entries (§5.4).
    private static boolean conflicts(Message.Append append, Log log) {
        if (append.prevIndex() >= log.committed()) {
            return append.prevIndex() == log.committed() && !log.matches(append.prevIndex(), append.prevTerm());
        }
        if (append.prevIndex() >= log.base() && !log.matches(append.prevIndex(), append.prevTerm())) {
            return true;
        }
        for (var entry : append.entries()) {
            if (entry.index() > log.committed()) {
                break;
            }
            if (entry.index() >= log.base() && !log.matches(entry.index(), entry.term())) {
                return true;
            }
        }
        return false;
    }

    private static boolean conflicts(SnapshotMeta meta, Log log) {
        if (meta.index() > log.committed()) {
            return meta.term() < log.termAt(log.committed());
        }
        return meta.index() >= log.base() && !log.matches(meta.index(), meta.term());
    }

    /// Describes a message without its payload, which may be confidential or large.
    private static String describe(Message message) {
        String summary = switch (message) {
            case Message.Append m ->
                "an append of " + m.entries().size() + " entries after " + m.prevTerm() + "/" + m.prevIndex()
                        + ", committed " + m.commit();
            case Message.Heartbeat m -> "a heartbeat with commit index " + m.commit();
            case Message.InstallSnapshot m ->
                "a snapshot at " + m.snapshot().meta().term() + "/"
                        + m.snapshot().meta().index();
            case Message.VoteRequest m -> "a vote request with last entry " + m.lastTerm() + "/" + m.lastIndex();
            case Message.AppendAccepted m -> "an acknowledgement of index " + m.index();
            case Message.AppendRejected m -> "a rejection of index " + m.index() + " with hint " + m.hint();
            default -> "a " + message.getClass().getSimpleName();
        };
        return summary + ", sent by " + Long.toUnsignedString(message.from(), 16) + " in term "
                + Long.toUnsignedString(message.term()) + " to " + Long.toUnsignedString(message.to(), 16);
    }
}
