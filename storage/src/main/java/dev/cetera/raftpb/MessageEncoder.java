package dev.cetera.raftpb;

import static dev.cetera.raft.Message.NO_CONTEXT;
import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.raft.Message.Campaign;
import dev.cetera.raft.Message.Payload;
import dev.cetera.raft.Message.VoteKind;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Encodes raftpb's single `Message` type, with the fields that each kind of message sets. The size is computed before
/// writing, and every byte string is copied once. Immutable.
///
/// ```
/// 1 type · 2 to · 3 from · 4 term · 5 logTerm · 6 index · 7 entries* · 8 commit
/// 9 snapshot{1 data?, 2 metadata} · 10 reject · 11 rejectHint · 12 context?
/// ```
///
/// Numeric fields and the snapshot are written even when zero; byte strings are written only when present.
record MessageEncoder(int type, Message message, Fields fields) {
    static final byte[] CAMPAIGN_TRANSFER = "CampaignTransfer".getBytes(US_ASCII);

    private static final byte[] EMPTY_SNAPSHOT = {0x12, 0x06, 0x0a, 0, 0x10, 0, 0x18, 0};

    /// The fields other than the type, the member IDs and the term.
    private record Fields(
            long logTerm,
            long index,
            List<Entry> entries,
            List<Payload> payloads,
            long commit,
            @Nullable Snapshot snapshot,
            boolean reject,
            long hint,
            byte[] context) {
        static final Fields NONE = ofPosition(0, 0);

        static Fields ofPosition(long logTerm, long index) {
            return new Fields(logTerm, index, List.of(), List.of(), 0, null, false, 0, NO_CONTEXT);
        }

        static Fields of(long index, List<Payload> payloads) {
            return new Fields(0, index, List.of(), payloads, 0, null, false, 0, NO_CONTEXT);
        }

        Fields withContext(byte[] newContext) {
            return new Fields(logTerm, index, entries, payloads, commit, snapshot, reject, hint, newContext);
        }

        Fields withCommit(long newCommit) {
            return new Fields(logTerm, index, entries, payloads, newCommit, snapshot, reject, hint, context);
        }

        Fields withEntries(List<Entry> newEntries) {
            return new Fields(logTerm, index, newEntries, payloads, commit, snapshot, reject, hint, context);
        }

        Fields withReject(boolean newReject, long newHint) {
            return new Fields(logTerm, index, entries, payloads, commit, snapshot, newReject, newHint, context);
        }

        Fields withSnapshot(Snapshot newSnapshot) {
            return new Fields(logTerm, index, entries, payloads, commit, newSnapshot, reject, hint, context);
        }
    }

    static MessageEncoder of(Message message) {
        return switch (message) {
            case Message.Propose propose -> create(MessageType.PROP, propose, Fields.of(0, propose.payloads()));
            case Message.Append append ->
                create(
                        MessageType.APP,
                        append,
                        Fields.ofPosition(append.prevTerm(), append.prevIndex())
                                .withEntries(append.entries())
                                .withCommit(append.commit()));
            case Message.AppendAccepted accepted ->
                create(MessageType.APP_RESP, accepted, Fields.ofPosition(0, accepted.index()));
            case Message.AppendRejected rejected ->
                create(
                        MessageType.APP_RESP,
                        rejected,
                        Fields.ofPosition(rejected.hintTerm(), rejected.index()).withReject(true, rejected.hint()));
            case Message.VoteRequest request -> create(voteType(request), request, voteFields(request));
            case Message.VoteReply reply ->
                create(
                        reply.kind() == VoteKind.PRE_VOTE ? MessageType.PRE_VOTE_RESP : MessageType.VOTE_RESP,
                        reply,
                        Fields.NONE.withReject(!reply.granted(), 0));
            case Message.InstallSnapshot install ->
                create(MessageType.SNAP, install, Fields.NONE.withSnapshot(install.snapshot()));
            case Message.Heartbeat heartbeat ->
                create(
                        MessageType.HEARTBEAT,
                        heartbeat,
                        Fields.NONE.withCommit(heartbeat.commit()).withContext(heartbeat.context()));
            case Message.HeartbeatReply reply ->
                create(MessageType.HEARTBEAT_RESP, reply, Fields.NONE.withContext(reply.context()));
            case Message.TransferLeader transfer -> create(MessageType.TRANSFER_LEADER, transfer, Fields.NONE);
            case Message.TimeoutNow timeoutNow -> create(MessageType.TIMEOUT_NOW, timeoutNow, Fields.NONE);
            case Message.Health health -> create(MessageType.HEALTH, health, Fields.NONE.withContext(health.report()));
            case Message.ReadIndex read ->
                create(MessageType.READ_INDEX, read, Fields.of(0, List.of(payload(read.context()))));
            case Message.ReadIndexReply reply ->
                create(MessageType.READ_INDEX_RESP, reply, Fields.of(reply.index(), List.of(payload(reply.context()))));
        };
    }

    private static MessageEncoder create(int type, Message message, Fields fields) {
        return new MessageEncoder(type, message, fields);
    }

    private static int voteType(Message.VoteRequest request) {
        return request.campaign() == Campaign.PRE_VOTE ? MessageType.PRE_VOTE : MessageType.VOTE;
    }

    private static Fields voteFields(Message.VoteRequest request) {
        return Fields.ofPosition(request.lastTerm(), request.lastIndex())
                .withContext(request.campaign() == Campaign.TRANSFER ? CAMPAIGN_TRANSFER : NO_CONTEXT);
    }

    private static Payload payload(byte[] context) {
        return new Payload(EntryType.NORMAL, context);
    }

    int size() {
        long size = varintFieldsSize(type, message.to(), message.from(), message.term(), fields.logTerm, fields.index)
                + varintFieldsSize(fields.commit, fields.reject ? 1 : 0, fields.hint)
                + optionalFieldSize(fields.context)
                + nestedFieldSize(snapshotSize());
        for (var entry : fields.entries) {
            size += nestedFieldSize(size(entry));
        }
        for (var payload : fields.payloads) {
            size += nestedFieldSize(size(payload));
        }
        return Math.toIntExact(size);
    }

    void write(ByteBuffer out) {
        put(out, 1, type);
        put(out, 2, message.to());
        put(out, 3, message.from());
        put(out, 4, message.term());
        put(out, 5, fields.logTerm);
        put(out, 6, fields.index);
        for (var entry : fields.entries) {
            putHeader(out, 7, size(entry));
            write(entry, out);
        }
        for (var payload : fields.payloads) {
            putHeader(out, 7, Math.toIntExact(size(payload)));
            write(payload.type(), 0, 0, payload.data(), out);
        }
        put(out, 8, fields.commit);
        putHeader(out, 9, Math.toIntExact(snapshotSize()));
        writeSnapshot(out);
        put(out, 10, fields.reject ? 1 : 0);
        put(out, 11, fields.hint);
        putOptional(out, 12, fields.context);
    }

    // Entries

    static int size(Entry entry) {
        return Math.toIntExact(varintFieldsSize(RaftCodec.wireValue(entry.type()), entry.term(), entry.index())
                + optionalFieldSize(entry.data()));
    }

    static void write(Entry entry, ByteBuffer out) {
        write(entry.type(), entry.term(), entry.index(), entry.data(), out);
    }

    private static long size(Payload payload) {
        return varintFieldsSize(RaftCodec.wireValue(payload.type()), 0, 0) + optionalFieldSize(payload.data());
    }

    private static void write(EntryType type, long term, long index, byte[] data, ByteBuffer out) {
        put(out, 1, RaftCodec.wireValue(type));
        put(out, 2, term);
        put(out, 3, index);
        putOptional(out, 4, data);
    }

    // Snapshot

    private long snapshotSize() {
        var snapshot = fields.snapshot;
        return snapshot == null
                ? EMPTY_SNAPSHOT.length
                : optionalFieldSize(snapshot.data()) + nestedFieldSize(encodeMeta(snapshot.meta()).length);
    }

    private void writeSnapshot(ByteBuffer out) {
        var snapshot = fields.snapshot;
        if (snapshot == null) {
            out.put(EMPTY_SNAPSHOT);
            return;
        }
        putOptional(out, 1, snapshot.data());
        byte[] meta = encodeMeta(snapshot.meta());
        putHeader(out, 2, meta.length);
        out.put(meta);
    }

    private static byte[] encodeMeta(SnapshotMeta meta) {
        return RaftCodec.encode(meta);
    }

    // Fields. Every tag used here fits in one byte.

    private static long varintFieldsSize(long... values) {
        long size = 0;
        for (long value : values) {
            size += 1 + varintSize(value);
        }
        return size;
    }

    private static long nestedFieldSize(long length) {
        return 1 + varintSize(length) + length;
    }

    private static long optionalFieldSize(byte[] bytes) {
        return bytes.length == 0 ? 0 : nestedFieldSize(bytes.length);
    }

    private static int varintSize(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    private static void put(ByteBuffer out, int field, long value) {
        out.put((byte) (field << 3));
        putVarint(out, value);
    }

    private static void putHeader(ByteBuffer out, int field, int length) {
        out.put((byte) (field << 3 | ProtoReader.BYTES));
        putVarint(out, length);
    }

    private static void putOptional(ByteBuffer out, int field, byte[] bytes) {
        if (bytes.length > 0) {
            putHeader(out, field, bytes.length);
            out.put(bytes);
        }
    }

    private static void putVarint(ByteBuffer out, long value) {
        long remaining = value;
        while ((remaining & ~0x7fL) != 0) {
            out.put((byte) (remaining | 0x80));
            remaining >>>= 7;
        }
        out.put((byte) remaining);
    }
}
