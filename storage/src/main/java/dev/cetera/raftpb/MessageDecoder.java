package dev.cetera.raftpb;

import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.raft.Message.Campaign;
import dev.cetera.raft.Message.Payload;
import dev.cetera.raft.Message.VoteKind;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.MessageCodec.Decoded;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;

/// Decodes one message: it parses all fields, then interprets them according to the message type. Messages that no
/// correct member could have sent are rejected here and never reach raft. Confined to one thread.
final class MessageDecoder {
    /// More entries than fit in a leader's 1 MiB message limit.
    private static final int MAX_ENTRIES = 1 << 18;

    /// The size limit of a context. etcd's request IDs have 8 bytes.
    private static final int MAX_CONTEXT_BYTES = 1024;

    private long type;
    private long to;
    private long from;
    private long term;
    private long logTerm;
    private long index;
    private List<RawEntry> entries = List.of();
    private long commit;
    private Snapshot snapshot = new Snapshot(SnapshotMeta.NONE, Entry.NO_DATA);
    private boolean reject;
    private long hint;
    private byte[] context = Message.NO_CONTEXT;

    /// An entry as it appears on the wire. A proposed entry has neither a term nor an index.
    private record RawEntry(EntryType type, long term, long index, byte[] data) {}

    MessageDecoder(ProtoReader in) throws MalformedException {
        while (in.next()) {
            switch (in.field()) {
                case 1 -> type = in.varint("Type");
                case 2 -> to = in.varint("To");
                case 3 -> from = in.varint("From");
                case 4 -> term = in.nonNegativeVarint("Term");
                case 5 -> logTerm = in.nonNegativeVarint("LogTerm");
                case 6 -> index = in.nonNegativeVarint("Index");
                case 7 -> add(readEntry(in.message("Entries")));
                case 8 -> commit = in.nonNegativeVarint("Commit");
                case 9 -> snapshot = readSnapshot(in.message("Snapshot"));
                case 10 -> reject = in.varint("Reject") != 0;
                case 11 -> hint = in.nonNegativeVarint("RejectHint");
                case 12 -> context = in.bytes("Context");
                default -> in.skip();
            }
        }
    }

    private void add(RawEntry entry) throws MalformedException {
        if (entries.isEmpty()) {
            entries = new ArrayList<>();
        }
        if (entries.size() == MAX_ENTRIES) {
            throw new MalformedException("Message: more than " + MAX_ENTRIES + " entries");
        }
        entries.add(entry);
    }

    private static RawEntry readEntry(ProtoReader in) throws MalformedException {
        long type = 0;
        long term = 0;
        long index = 0;
        byte[] data = Entry.NO_DATA;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> type = in.varint("Type");
                case 2 -> term = in.nonNegativeVarint("Term");
                case 3 -> index = in.nonNegativeVarint("Index");
                case 4 -> data = in.bytes("Data");
                default -> in.skip();
            }
        }
        return new RawEntry(RaftCodec.entryType(type), term, index, data);
    }

    private static Snapshot readSnapshot(ProtoReader in) throws MalformedException {
        byte[] data = Entry.NO_DATA;
        var meta = SnapshotMeta.NONE;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> data = in.bytes("Data");
                case 2 -> meta = RaftCodec.decodeSnapshotMeta(in.bytes("Metadata"));
                default -> in.skip();
            }
        }
        return new Snapshot(meta, data);
    }

    Decoded result() throws MalformedException {
        if (type == MessageType.HEARTBEAT && to == 0 && from == 0) {
            return new Decoded.LinkHeartbeat();
        }
        if (!isPeerMessage(type)) {
            return new Decoded.Ignored(type, to, from);
        }
        // A forwarded request keeps its sender, and returns to it if that member has become the leader meanwhile.
        boolean isForwardable =
                type == MessageType.PROP || type == MessageType.READ_INDEX || type == MessageType.TRANSFER_LEADER;
        require(to != 0 && from != 0 && (to != from || isForwardable), "from " + hex(from) + " to " + hex(to));
        require(context.length <= MAX_CONTEXT_BYTES, "a context of " + context.length + " bytes");
        return new Decoded.RaftMessage(toMessage());
    }

    private static boolean isPeerMessage(long type) {
        return (type >= MessageType.PROP && type <= MessageType.HEARTBEAT_RESP)
                || (type >= MessageType.TRANSFER_LEADER && type <= MessageType.PRE_VOTE_RESP)
                || type == MessageType.HEALTH;
    }

    private Message toMessage() throws MalformedException {
        switch ((int) type) {
            case MessageType.PROP -> {
                return toPropose();
            }
            case MessageType.READ_INDEX -> {
                return new Message.ReadIndex(to, from, readIndexContext());
            }
            case MessageType.HEALTH -> {
                return new Message.Health(to, from, context);
            }
            default -> require(term >= 1, "without a term");
        }
        return switch ((int) type) {
            case MessageType.APP -> toAppend();
            case MessageType.APP_RESP -> toAppendResponse();
            case MessageType.VOTE -> toVoteRequest(isTransferCampaign() ? Campaign.TRANSFER : Campaign.ELECTION);
            case MessageType.PRE_VOTE -> toVoteRequest(Campaign.PRE_VOTE);
            case MessageType.VOTE_RESP -> new Message.VoteReply(to, from, term, VoteKind.VOTE, !reject);
            case MessageType.PRE_VOTE_RESP -> new Message.VoteReply(to, from, term, VoteKind.PRE_VOTE, !reject);
            case MessageType.SNAP -> toInstallSnapshot();
            case MessageType.HEARTBEAT -> new Message.Heartbeat(to, from, term, commit, context);
            case MessageType.HEARTBEAT_RESP -> new Message.HeartbeatReply(to, from, term, context);
            case MessageType.TRANSFER_LEADER -> new Message.TransferLeader(to, from, term);
            case MessageType.TIMEOUT_NOW -> new Message.TimeoutNow(to, from, term);
            case MessageType.READ_INDEX_RESP -> new Message.ReadIndexReply(to, from, term, index, readIndexContext());
            default -> throw new IllegalStateException("type " + type);
        };
    }

    private Message.Propose toPropose() throws MalformedException {
        require(!entries.isEmpty(), "without entries");
        List<Payload> payloads = new ArrayList<>(entries.size());
        for (var entry : entries) {
            checkConfChange(entry.type(), entry.data());
            payloads.add(new Payload(entry.type(), entry.data()));
        }
        return new Message.Propose(to, from, term, payloads);
    }

    private Message.Append toAppend() throws MalformedException {
        List<Entry> decodedEntries = new ArrayList<>(entries.size());
        for (var entry : entries) {
            require(entry.term() >= 1 && entry.index() >= 1, "with an entry whose term or index is 0");
            decodedEntries.add(new Entry(entry.term(), entry.index(), entry.type(), entry.data()));
        }
        checkSequence(term, logTerm, index, decodedEntries);
        return new Message.Append(to, from, term, logTerm, index, List.copyOf(decodedEntries), commit);
    }

    static void checkSequence(long term, long prevTerm, long prevIndex, List<Entry> entries) throws MalformedException {
        boolean isAtLogStart = prevIndex == 0 && prevTerm == 0;
        boolean isValidPosition = prevIndex >= 1 && prevTerm >= 1;
        if (!(isAtLogStart || isValidPosition) || prevTerm > term || prevIndex > Long.MAX_VALUE - entries.size()) {
            throw malformed(MessageType.APP, "of term " + term + " after entry " + prevTerm + "/" + prevIndex);
        }
        long lastTerm = prevTerm;
        long nextIndex = prevIndex + 1;
        for (var entry : entries) {
            if (entry.index() != nextIndex || entry.term() < lastTerm || entry.term() > term) {
                throw malformed(
                        MessageType.APP,
                        "of term " + term + " with " + entry.term() + "/" + entry.index() + " after entry " + lastTerm
                                + "/" + (nextIndex - 1));
            }
            checkConfChange(entry.type(), entry.data());
            lastTerm = entry.term();
            nextIndex++;
        }
    }

    /// Rejects a configuration change that cannot be decoded, because every member must be able to apply it.
    private static void checkConfChange(EntryType type, byte[] data) throws MalformedException {
        if (type == EntryType.CONF_CHANGE) {
            var _ = RaftCodec.decodeConfChange(data);
        }
    }

    private Message toAppendResponse() throws MalformedException {
        if (!reject) {
            return new Message.AppendAccepted(to, from, term, index);
        }
        require(logTerm <= term, "of term " + term + " with the higher log term " + logTerm);
        return new Message.AppendRejected(to, from, term, index, hint, logTerm);
    }

    private Message.VoteRequest toVoteRequest(Campaign campaign) throws MalformedException {
        require(logTerm <= term, "for term " + term + " with the higher log term " + logTerm);
        return new Message.VoteRequest(to, from, term, campaign, logTerm, index);
    }

    private boolean isTransferCampaign() {
        return Arrays.equals(context, MessageEncoder.CAMPAIGN_TRANSFER);
    }

    private Message.InstallSnapshot toInstallSnapshot() throws MalformedException {
        var meta = snapshot.meta();
        boolean isValidPosition = meta.index() >= 1 && meta.term() >= 1 && meta.term() <= term;
        require(isValidPosition, "of term " + term + " with a snapshot at " + meta.term() + "/" + meta.index());
        checkMembers(meta.conf());
        return new Message.InstallSnapshot(to, from, term, snapshot);
    }

    private void checkMembers(ConfState conf) throws MalformedException {
        var members = new HashSet<Long>();
        boolean valid = !conf.voters().isEmpty();
        for (long id : conf.voters()) {
            valid &= id != 0 && members.add(id);
        }
        for (long id : conf.learners()) {
            valid &= id != 0 && members.add(id);
        }
        require(valid, "with an invalid membership in its snapshot");
    }

    /// Returns the context of a ReadIndex message, which is the data of its only entry.
    private byte[] readIndexContext() throws MalformedException {
        require(entries.size() == 1, "with " + entries.size() + " entries");
        byte[] data = entries.getFirst().data();
        require(data.length <= MAX_CONTEXT_BYTES, "with a request number of " + data.length + " bytes");
        return data;
    }

    private void require(boolean condition, String problem) throws MalformedException {
        if (!condition) {
            throw malformed(type, problem);
        }
    }

    private static MalformedException malformed(long type, String problem) {
        return new MalformedException("Message: type " + type + " " + problem);
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }
}
