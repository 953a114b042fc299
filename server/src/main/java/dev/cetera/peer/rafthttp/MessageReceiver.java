package dev.cetera.peer.rafthttp;

import dev.cetera.cluster.MemberId;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MessageCodec.Decoded;

/// Delivers inbound raft messages to the member, after the checks that depend on the membership. Thread-safe.
final class MessageReceiver {
    private final RaftReceiver receiver;
    private final MergeLogger log;
    private final MergeLogger serverLog;
    private final TransportMetrics meters;

    enum Outcome {
        TAKEN,
        /// Nothing that raft needs to know: it was ignored.
        IGNORED,
        /// It is wrong here, as the log says.
        REFUSED,
        /// The member has no room for it, or no use.
        NOT_TAKEN
    }

    MessageReceiver(RaftReceiver receiver, MergeLogger log, MergeLogger serverLog, TransportMetrics meters) {
        this.receiver = receiver;
        this.log = log;
        this.serverLog = serverLog;
        this.meters = meters;
    }

    /// What a stream from `peer` carried: it speaks for itself, or passes on what a third member asked.
    Outcome fromStream(Decoded decoded, long peer) {
        if (decoded instanceof Decoded.RaftMessage(Message message)
                && message.from() != peer
                && !message.isPassedOn()) {
            log.merged("rejected a message from " + MemberId.text(message.from()) + " received on the stream of peer "
                    + MemberId.text(peer));
            meters.receiveFailed(peer);
            return Outcome.REFUSED;
        }
        return take(decoded);
    }

    Outcome take(Decoded decoded) {
        return switch (decoded) {
            case Decoded.LinkHeartbeat _ -> Outcome.IGNORED;
            case Decoded.Ignored(long type, long _, long from) -> {
                log.merged("ignored a message of type " + Long.toUnsignedString(type) + " from " + MemberId.text(from)
                        + ": not a message type that peers exchange");
                yield Outcome.IGNORED;
            }
            case Decoded.RaftMessage(Message.InstallSnapshot install) -> {
                log.merged("rejected a snapshot message without a database from " + MemberId.text(install.from()));
                meters.receiveFailed(install.from());
                yield Outcome.REFUSED;
            }
            case Decoded.RaftMessage(Message message) -> pass(message);
        };
    }

    private Outcome pass(Message message) {
        if (!accepts(message)) {
            meters.receiveFailed(message.from());
            return Outcome.REFUSED;
        }
        if (receiver.receive(message)) {
            if (message instanceof Message.Append) {
                meters.appendReceived(OutgoingStream.weight(message));
            }
            return Outcome.TAKEN;
        }
        meters.receiveFailed(message.from());
        return Outcome.NOT_TAKEN;
    }

    /// Whether it is for this member and its sender may speak; if not, the log says why.
    boolean accepts(Message message) {
        if (receiver.membership().isRemoved(message.from())) {
            serverLog.merged("reject message from removed member " + MemberId.text(message.from()));
            return false;
        }
        if (message.to() != receiver.memberId()) {
            log.merged("rejected a message from " + MemberId.text(message.from()) + " addressed to "
                    + MemberId.text(message.to()));
            return false;
        }
        return true;
    }
}
