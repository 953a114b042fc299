package dev.cetera.peer.rafthttp;

import dev.cetera.cluster.MemberId;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.spi.RaftReceiver;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MessageCodec.Decoded;

/// Delivers inbound raft messages to the member, after the checks that depend on the membership. Thread-safe.
final class MessageReceiver {
    private final RaftReceiver receiver;
    private final MergeLogger log;
    private final MergeLogger serverLog;
    private final Metrics metrics;

    enum Outcome {
        ACCEPTED,
        /// The message is irrelevant to raft and was ignored.
        IGNORED,
        /// The message is invalid for this member; the reason was logged.
        REJECTED,
        /// The member dropped the message, for example because its queue is full.
        DROPPED
    }

    MessageReceiver(RaftReceiver receiver, MergeLogger log, MergeLogger serverLog, Metrics metrics) {
        this.receiver = receiver;
        this.log = log;
        this.serverLog = serverLog;
        this.metrics = metrics;
    }

    /// Handles a message from the stream of `peer`, which must be its sender or be forwarding another member's
    /// request.
    Outcome receiveFromStream(Decoded decoded, long peer) {
        if (decoded instanceof Decoded.RaftMessage(Message message)
                && message.from() != peer
                && !message.isForwardable()) {
            log.logMerged("rejected a message from " + MemberId.text(message.from())
                    + " received on the stream of peer " + MemberId.text(peer));
            metrics.peers.receiveFailed(peer);
            return Outcome.REJECTED;
        }
        return receive(decoded);
    }

    Outcome receive(Decoded decoded) {
        return switch (decoded) {
            case Decoded.LinkHeartbeat _ -> Outcome.IGNORED;
            case Decoded.Ignored(long type, long _, long from) -> {
                log.logMerged("ignored a message of type " + Long.toUnsignedString(type) + " from "
                        + MemberId.text(from) + ": not a message type that peers exchange");
                yield Outcome.IGNORED;
            }
            case Decoded.RaftMessage(Message.InstallSnapshot install) -> {
                log.logMerged("rejected a snapshot message without a database from " + MemberId.text(install.from()));
                metrics.peers.receiveFailed(install.from());
                yield Outcome.REJECTED;
            }
            case Decoded.RaftMessage(Message message) -> deliver(message);
        };
    }

    private Outcome deliver(Message message) {
        if (!accepts(message)) {
            metrics.peers.receiveFailed(message.from());
            return Outcome.REJECTED;
        }
        if (receiver.receive(message)) {
            if (message instanceof Message.Append) {
                metrics.v2.appends.appendReceived(OutgoingStream.weight(message));
            }
            return Outcome.ACCEPTED;
        }
        metrics.peers.receiveFailed(message.from());
        return Outcome.DROPPED;
    }

    /// Returns whether a message is addressed to this member and its sender was not removed. Logs the reason
    /// otherwise.
    boolean accepts(Message message) {
        if (receiver.membership().isRemoved(message.from())) {
            receiver.calledByRemoved(message.from());
            serverLog.logMerged("reject message from removed member " + MemberId.text(message.from()));
            return false;
        }
        if (message.to() != receiver.memberId()) {
            log.logMerged("rejected a message from " + MemberId.text(message.from()) + " addressed to "
                    + MemberId.text(message.to()));
            return false;
        }
        return true;
    }
}
