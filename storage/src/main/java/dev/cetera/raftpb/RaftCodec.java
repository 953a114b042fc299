package dev.cetera.raftpb;

import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Encodes and decodes raft's records in the raftpb format.
///
/// Encoding produces the same bytes as etcd 3.3. Decoding accepts the output of any release: missing fields are 0 and
/// unknown fields are skipped. It rejects a wrong wire type, an unknown enum value, and a negative index or term.
/// Allocation is bounded by the input size.
///
/// An empty byte string is omitted from the encoding, as etcd omits it for entries and changes without data.
public final class RaftCodec {
    private static final List<EntryType> ENTRY_TYPES = List.of(EntryType.values());

    private RaftCodec() {}

    public static byte[] encode(Entry entry) {
        var out = new ProtoWriter(48 + entry.data().length);
        writeEntryHeader(out, entry);
        return appendData(out, entry.data());
    }

    public static byte[] encode(HardState state) {
        var out = new ProtoWriter(40);
        write(out, state);
        return out.toBytes();
    }

    public static byte[] encode(ConfState conf) {
        var out = new ProtoWriter(64);
        write(out, conf);
        return out.toBytes();
    }

    public static byte[] encode(ConfChange change) {
        var out = new ProtoWriter(48 + change.context().length)
                .varint(1, change.id())
                .varint(2, wireValue(change.type()))
                .varint(3, change.nodeId());
        if (change.context().length > 0) {
            out.bytes(4, change.context());
        }
        return out.toBytes();
    }

    /// Encodes a change as etcd 3.4 does. A change that leaves a joint configuration and has no context encodes as
    /// empty.
    public static byte[] encode(ConfChangeV2 change) {
        if (change.leavesJoint() && change.context().length == 0) {
            return Entry.NO_DATA;
        }
        var out = new ProtoWriter(48 + change.context().length).varint(1, wireValue(change.transition()));
        for (var single : change.changes()) {
            var singleWriter =
                    new ProtoWriter(16).varint(1, wireValue(single.type())).varint(2, single.nodeId());
            out.message(2, singleWriter);
        }
        if (change.context().length > 0) {
            out.bytes(3, change.context());
        }
        return out.toBytes();
    }

    public static byte[] encode(SnapshotMeta meta) {
        var out = new ProtoWriter(96);
        write(out, meta);
        return out.toBytes();
    }

    public static byte[] encode(Snapshot snapshot) {
        var out = new ProtoWriter(128 + snapshot.data().length);
        if (snapshot.data().length > 0) {
            out.bytes(1, snapshot.data());
        }
        var meta = new ProtoWriter(96);
        write(meta, snapshot.meta());
        return out.message(2, meta).toBytes();
    }

    public static Entry decodeEntry(byte[] bytes) throws MalformedException {
        return readEntry(reader("Entry", bytes));
    }

    public static HardState decodeHardState(byte[] bytes) throws MalformedException {
        return readHardState(reader("HardState", bytes));
    }

    public static ConfState decodeConfState(byte[] bytes) throws MalformedException {
        return readConfState(reader("ConfState", bytes));
    }

    public static ConfChange decodeConfChange(byte[] bytes) throws MalformedException {
        var in = reader("ConfChange", bytes);
        long id = 0;
        long type = 0;
        long nodeId = 0;
        byte[] context = Entry.NO_DATA;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> id = in.varint("ID");
                case 2 -> type = in.varint("Type");
                case 3 -> nodeId = in.varint("NodeID");
                case 4 -> context = in.bytes("Context");
                default -> in.skip();
            }
        }
        return new ConfChange(id, changeType(type), nodeId, context);
    }

    /// Decodes a change. Empty input is the change that leaves a joint configuration.
    public static ConfChangeV2 decodeConfChangeV2(byte[] bytes) throws MalformedException {
        var in = reader("ConfChangeV2", bytes);
        long transition = 0;
        List<ConfChangeV2.Single> changes = new ArrayList<>();
        byte[] context = Entry.NO_DATA;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> transition = in.varint("Transition");
                case 2 -> changes.add(readSingle(in.message("ConfChangeSingle")));
                case 3 -> context = in.bytes("Context");
                default -> in.skip();
            }
        }
        return new ConfChangeV2(transition(transition), changes, context);
    }

    private static ConfChangeV2.Single readSingle(ProtoReader in) throws MalformedException {
        long type = 0;
        long nodeId = 0;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> type = in.varint("Type");
                case 2 -> nodeId = in.varint("NodeID");
                default -> in.skip();
            }
        }
        return new ConfChangeV2.Single(changeType(type), nodeId);
    }

    public static SnapshotMeta decodeSnapshotMeta(byte[] bytes) throws MalformedException {
        return readSnapshotMeta(reader("SnapshotMetadata", bytes));
    }

    public static Snapshot decodeSnapshot(byte[] bytes) throws MalformedException {
        var in = reader("Snapshot", bytes);
        byte[] data = Entry.NO_DATA;
        var meta = SnapshotMeta.NONE;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> data = in.bytes("Data");
                case 2 -> meta = readSnapshotMeta(in.message("SnapshotMetadata"));
                default -> in.skip();
            }
        }
        return new Snapshot(meta, data);
    }

    // Encoding and decoding within a larger buffer

    /// Writes an entry except for its data bytes, which the caller must write next.
    public static void writeEntryHeader(ProtoWriter out, Entry entry) {
        out.varint(1, wireValue(entry.type())).varint(2, entry.term()).varint(3, entry.index());
        if (entry.data().length > 0) {
            out.bytesHeader(4, entry.data().length);
        }
    }

    public static void write(ProtoWriter out, HardState state) {
        out.varint(1, state.term()).varint(2, state.vote()).varint(3, state.commit());
    }

    public static Entry readEntry(ProtoReader in) throws MalformedException {
        long type = 0;
        long term = 0;
        long index = 0;
        byte[] data = Entry.NO_DATA;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> type = in.varint("Type");
                case 2 -> term = in.varint("Term");
                case 3 -> index = in.varint("Index");
                case 4 -> data = in.bytes("Data");
                default -> in.skip();
            }
        }
        if (term < 1 || index < 1) {
            throw new MalformedException("Entry: term " + Long.toUnsignedString(term) + ", index "
                    + Long.toUnsignedString(index) + " is out of range");
        }
        return new Entry(term, index, entryType(type), data);
    }

    public static HardState readHardState(ProtoReader in) throws MalformedException {
        long term = 0;
        long vote = 0;
        long commit = 0;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> term = in.nonNegativeVarint("Term");
                case 2 -> vote = in.varint("Vote");
                case 3 -> commit = in.nonNegativeVarint("Commit");
                default -> in.skip();
            }
        }
        return new HardState(term, vote, commit);
    }

    private static SnapshotMeta readSnapshotMeta(ProtoReader in) throws MalformedException {
        var conf = ConfState.NONE;
        long index = 0;
        long term = 0;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> conf = readConfState(in.message("ConfState"));
                case 2 -> index = in.nonNegativeVarint("Index");
                case 3 -> term = in.nonNegativeVarint("Term");
                default -> in.skip();
            }
        }
        return new SnapshotMeta(index, term, conf);
    }

    private static ConfState readConfState(ProtoReader in) throws MalformedException {
        List<Long> voters = new ArrayList<>();
        List<Long> learners = new ArrayList<>();
        List<Long> outgoing = new ArrayList<>();
        List<Long> learnersNext = new ArrayList<>();
        boolean autoLeave = false;
        while (in.next()) {
            switch (in.field()) {
                case 1 -> in.varints("Nodes", voters::add);
                case 2 -> in.varints("Learners", learners::add);
                case 3 -> in.varints("VotersOutgoing", outgoing::add);
                case 4 -> in.varints("LearnersNext", learnersNext::add);
                case 5 -> autoLeave = in.varint("AutoLeave") != 0;
                default -> in.skip();
            }
        }
        return new ConfState(voters, learners, outgoing, learnersNext, autoLeave);
    }

    private static void write(ProtoWriter out, SnapshotMeta meta) {
        var conf = new ProtoWriter(64);
        write(conf, meta.conf());
        out.message(1, conf).varint(2, meta.index()).varint(3, meta.term());
    }

    /// Writes a configuration. The joint fields are written only if set, because etcd 3.3 does not have them.
    private static void write(ProtoWriter out, ConfState conf) {
        writeIds(out, 1, conf.voters());
        writeIds(out, 2, conf.learners());
        writeIds(out, 3, conf.votersOutgoing());
        writeIds(out, 4, conf.learnersNext());
        if (conf.autoLeave()) {
            out.varint(5, 1);
        }
    }

    private static void writeIds(ProtoWriter out, int field, List<Long> ids) {
        for (long id : ids) {
            out.varint(field, id);
        }
    }

    static int wireValue(EntryType type) {
        return switch (type) {
            case NORMAL -> 0;
            case CONF_CHANGE -> 1;
            case CONF_CHANGE_V2 -> 2;
        };
    }

    static EntryType entryType(long value) throws MalformedException {
        for (var type : ENTRY_TYPES) {
            if (wireValue(type) == value) {
                return type;
            }
        }
        throw new MalformedException("Entry: unknown type " + value);
    }

    private static int wireValue(ConfChange.Type type) {
        return switch (type) {
            case ADD_NODE -> 0;
            case REMOVE_NODE -> 1;
            case UPDATE_NODE -> 2;
            case ADD_LEARNER -> 3;
        };
    }

    private static ConfChange.Type changeType(long value) throws MalformedException {
        for (var type : ConfChange.Type.values()) {
            if (wireValue(type) == value) {
                return type;
            }
        }
        throw new MalformedException("ConfChange: unknown type " + value);
    }

    private static int wireValue(ConfChangeV2.Transition transition) {
        return switch (transition) {
            case AUTO -> 0;
            case JOINT_IMPLICIT -> 1;
            case JOINT_EXPLICIT -> 2;
        };
    }

    private static ConfChangeV2.Transition transition(long value) throws MalformedException {
        for (var transition : ConfChangeV2.Transition.values()) {
            if (wireValue(transition) == value) {
                return transition;
            }
        }
        throw new MalformedException("ConfChangeV2: unknown transition " + value);
    }

    private static byte[] appendData(ProtoWriter out, byte[] data) {
        byte[] bytes = Arrays.copyOf(out.buffer(), out.size() + data.length);
        System.arraycopy(data, 0, bytes, out.size(), data.length);
        return bytes;
    }

    private static ProtoReader reader(String message, byte[] bytes) {
        return new ProtoReader(message, bytes, 0, bytes.length);
    }
}
