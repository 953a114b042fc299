package dev.cetera.lab.sim.network;

import dev.cetera.raft.Entry;
import dev.cetera.raft.Message;

/// Formats messages for the trace, lazily.
record MessageFormatter(Message message) {
    static Object of(Message message) {
        return new MessageFormatter(message);
    }

    /// Returns a hash that is stable across runs and does not require formatting the message.
    @Override
    public int hashCode() {
        return Long.hashCode(message.to() * 31 + message.term())
                + message.getClass().getSimpleName().hashCode();
    }

    @Override
    public String toString() {
        return switch (message) {
            case Message.Append append ->
                "Append[term=" + append.term() + " after " + append.prevIndex() + "/" + append.prevTerm() + " entries="
                        + append.entries().stream().map(MessageFormatter::of).toList() + " commit=" + append.commit()
                        + "]";
            case Message.Heartbeat heartbeat ->
                "Heartbeat[term=" + heartbeat.term() + " commit=" + heartbeat.commit() + " context="
                        + heartbeat.context().length + "]";
            case Message.HeartbeatReply reply ->
                "HeartbeatReply[term=" + reply.term() + " context=" + reply.context().length + "]";
            case Message.AppendAccepted reply -> "Accepted[term=" + reply.term() + " index=" + reply.index() + "]";
            case Message.AppendRejected reply ->
                "Rejected[term=" + reply.term() + " index=" + reply.index() + " hint=" + reply.hint() + "]";
            case Message.VoteRequest request ->
                "VoteRequest[term=" + request.term() + " " + request.campaign() + " last=" + request.lastIndex() + "/"
                        + request.lastTerm() + "]";
            case Message.VoteReply reply ->
                "VoteReply[term=" + reply.term() + " " + reply.kind() + " " + reply.granted() + "]";
            case Message.InstallSnapshot install ->
                "InstallSnapshot[term=" + install.term() + " "
                        + install.snapshot().meta() + "]";
            case Message.Propose propose -> "Propose[" + propose.payloads().size() + " term=" + propose.term() + "]";
            case Message.Health _ -> "Health[]";
            case Message.ReadIndex _ -> "ReadIndex[]";
            case Message.ReadIndexReply reply -> "ReadIndexReply[index=" + reply.index() + "]";
            case Message.TransferLeader transfer -> "TransferLeader[term=" + transfer.term() + "]";
            case Message.TimeoutNow timeoutNow -> "TimeoutNow[term=" + timeoutNow.term() + "]";
        };
    }

    private static String of(Entry entry) {
        return entry.index() + "/" + entry.term();
    }
}
