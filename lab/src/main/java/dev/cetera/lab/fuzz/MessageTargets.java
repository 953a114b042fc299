package dev.cetera.lab.fuzz;

import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.raft.Message.Campaign;
import dev.cetera.raft.Message.Payload;
import dev.cetera.raft.Message.VoteKind;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec;
import dev.cetera.raftpb.MessageCodec.Decoded;
import dev.cetera.raftpb.RaftCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;

/// Fuzz targets for raft messages between peers: single messages and both stream encodings.
final class MessageTargets {
    private static final long LOCAL_ID = 0x11;
    private static final long REMOTE_ID = 0x22;

    private MessageTargets() {}

    static FuzzTarget message() {
        return FuzzTarget.of(
                        "message",
                        messages().stream().map(MessageCodec::encode).toList(),
                        Set.of(MalformedException.class),
                        MessageTargets::readMessage)
                .withMutations(ProtoMutation.INSTANCE);
    }

    private static List<Message> messages() {
        byte[] data = {0x08, 1, 2, 3};
        var entries = List.of(
                new Entry(3, 8, EntryType.NORMAL, data),
                new Entry(4, 9, EntryType.CONF_CHANGE, RaftCodec.encode(seedConfChange())),
                new Entry(5, 10, EntryType.CONF_CHANGE_V2, Entry.NO_DATA));
        var conf = new ConfState(List.of(LOCAL_ID, REMOTE_ID), List.of(5L), List.of(), List.of(), false);
        var snapshot = new Snapshot(new SnapshotMeta(9, 4, conf), new byte[60]);
        return List.of(
                new Message.Propose(LOCAL_ID, REMOTE_ID, List.of(new Payload(EntryType.NORMAL, data))),
                new Message.Append(LOCAL_ID, REMOTE_ID, 5, 3, 7, entries, 6),
                new Message.AppendAccepted(LOCAL_ID, REMOTE_ID, 5, 9),
                new Message.AppendRejected(LOCAL_ID, REMOTE_ID, 5, 9, 8, 4),
                new Message.VoteRequest(LOCAL_ID, REMOTE_ID, 6, Campaign.TRANSFER, 5, 10),
                new Message.VoteRequest(LOCAL_ID, REMOTE_ID, 6, Campaign.PRE_VOTE, 5, 10),
                new Message.VoteReply(LOCAL_ID, REMOTE_ID, 6, VoteKind.VOTE, true),
                new Message.InstallSnapshot(LOCAL_ID, REMOTE_ID, 6, snapshot),
                new Message.Heartbeat(LOCAL_ID, REMOTE_ID, 6, 9, data),
                new Message.HeartbeatReply(LOCAL_ID, REMOTE_ID, 6, data),
                new Message.TransferLeader(LOCAL_ID, REMOTE_ID, 6),
                new Message.TimeoutNow(LOCAL_ID, REMOTE_ID, 6),
                new Message.ReadIndex(LOCAL_ID, REMOTE_ID, data),
                new Message.ReadIndexReply(LOCAL_ID, REMOTE_ID, 6, 9, data));
    }

    private static ConfChange seedConfChange() {
        return new ConfChange(1, ConfChange.Type.ADD_NODE, 5, new byte[] {1, 2});
    }

    private static String readMessage(byte[] input) throws MalformedException {
        var decoded = MessageCodec.decode(input);
        if (!(decoded instanceof Decoded.RaftMessage(Message message))) {
            return decoded.getClass().getSimpleName();
        }
        byte[] encoded = MessageCodec.encode(message);
        if (!(MessageCodec.decode(encoded) instanceof Decoded.RaftMessage(Message decodedAgain))
                || !Arrays.equals(MessageCodec.encode(decodedAgain), encoded)) {
            throw new AssertionError(message + " changes in a round trip");
        }
        return message.getClass().getSimpleName();
    }

    // Streams

    static FuzzTarget messageStream() {
        var out = new ByteArrayOutputStream();
        for (var message : messages()) {
            writeFrame(out, MessageCodec.encode(message));
        }
        writeFrame(out, MessageCodec.linkHeartbeat());
        return stream("message-stream", out.toByteArray(), () -> open("MessageFrameReader"))
                .withMutations(MessageTargets::mutateFrame, Havoc.INSTANCE);
    }

    static FuzzTarget appendStream() {
        var out = new ByteArrayOutputStream();
        out.write(0);
        out.write(2);
        writeFrame(out, MessageCodec.encode(messages().get(1)));
        for (int i = 0; i < 3; i++) {
            out.write(1);
            writeLong(out, 2);
            for (int j = 0; j < 2; j++) {
                var entry = new Entry(5, 11 + 2 * i + j, EntryType.NORMAL, new byte[i * 10]);
                var bytes = ByteBuffer.allocate(MessageCodec.size(entry));
                MessageCodec.encode(entry, bytes);
                writeFrame(out, bytes.array());
            }
            writeLong(out, 9);
        }
        return stream("append-stream", out.toByteArray(), () -> open("AppendFrameReader", LOCAL_ID, REMOTE_ID));
    }

    private static void writeFrame(ByteArrayOutputStream out, byte[] message) {
        writeLong(out, message.length);
        out.writeBytes(message);
    }

    private static void writeLong(ByteArrayOutputStream out, long number) {
        out.writeBytes(ByteBuffer.allocate(8).putLong(number).array());
    }

    /// Mutates, removes or duplicates one frame, and keeps the length prefixes valid.
    private static byte[] mutateFrame(byte[] input, Random random) {
        var in = ByteBuffer.wrap(input);
        var frames = new ArrayList<byte[]>();
        while (in.remaining() >= 8
                && in.getLong(in.position()) >= 0
                && in.getLong(in.position()) <= in.remaining() - 8) {
            byte[] frame = new byte[(int) in.getLong()];
            in.get(frame);
            frames.add(frame);
        }
        if (frames.isEmpty()) {
            return Havoc.INSTANCE.apply(input, random);
        }
        int index = random.nextInt(frames.size());
        switch (random.nextInt(6)) {
            case 0 -> frames.remove(index);
            case 1 -> frames.add(frames.get(index));
            default -> frames.set(index, ProtoMutation.INSTANCE.apply(frames.get(index), random));
        }
        var out = new ByteArrayOutputStream();
        frames.forEach(frame -> writeFrame(out, frame));
        byte[] rest = new byte[in.remaining()];
        in.get(rest);
        out.writeBytes(rest);
        return out.toByteArray();
    }

    @FunctionalInterface
    private interface FrameSource {
        void read(ByteBuf in, Consumer<Decoded> consumer) throws Exception;
    }

    @FunctionalInterface
    private interface ReaderFactory {
        FrameSource open() throws Exception;
    }

    /// Creates a frame reader. Uses reflection because the readers are package-private.
    private static FrameSource open(String reader, long... ids) throws ReflectiveOperationException {
        var type = Class.forName("dev.cetera.peer.codec." + reader);
        var constructor = type.getDeclaredConstructors()[0];
        constructor.setAccessible(true);
        var read = type.getDeclaredMethod("read", ByteBuf.class, Consumer.class);
        read.setAccessible(true);
        var instance = constructor.newInstance(Arrays.stream(ids).boxed().toArray());
        return (in, consumer) -> {
            try {
                read.invoke(instance, in, consumer);
            } catch (InvocationTargetException e) {
                switch (java.util.Objects.requireNonNull(e.getCause())) {
                    case Exception exception -> throw exception;
                    case Error error -> throw error;
                    default -> throw e;
                }
            }
        };
    }

    /// Returns a target that feeds the input to one reader whole and to another in random chunks. Both must produce
    /// the same result.
    private static FuzzTarget stream(String name, byte[] seed, ReaderFactory readerFactory) {
        return FuzzTarget.of(name, List.of(seed), Set.of(MalformedException.class), input -> {
            var wholeMessages = new ArrayList<String>();
            var chunkedMessages = new ArrayList<String>();
            var failure = read(readerFactory.open(), Unpooled.wrappedBuffer(input), wholeMessages);
            var reader = readerFactory.open();
            MalformedException chunkedFailure = null;
            var chunkSizes = new Random(input.length);
            for (int offset = 0; offset < input.length && chunkedFailure == null; ) {
                int size = Math.min(input.length - offset, 1 + chunkSizes.nextInt(24));
                chunkedFailure = read(reader, Unpooled.wrappedBuffer(input, offset, size), chunkedMessages);
                offset += size;
            }
            if (!wholeMessages.equals(chunkedMessages) || (failure == null) != (chunkedFailure == null)) {
                throw new AssertionError("read at once: " + wholeMessages + " " + failure + ", in chunks: "
                        + chunkedMessages + " " + chunkedFailure);
            }
            if (failure != null) {
                throw failure;
            }
            return Math.min(wholeMessages.size(), 4) + " messages";
        });
    }

    private static @org.jspecify.annotations.Nullable MalformedException read(
            FrameSource reader, ByteBuf in, List<String> messagesRead) throws Exception {
        try {
            reader.read(
                    in,
                    decoded -> messagesRead.add(
                            decoded instanceof Decoded.RaftMessage(Message message)
                                    ? Arrays.hashCode(MessageCodec.encode(message))
                                            + message.getClass().getSimpleName()
                                    : decoded.toString()));
            return null;
        } catch (MalformedException e) {
            return e;
        }
    }
}
