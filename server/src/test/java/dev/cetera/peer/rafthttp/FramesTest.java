package dev.cetera.peer.rafthttp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.cetera.peer.codec.FrameAccumulator;
import dev.cetera.peer.codec.FrameReader;
import dev.cetera.peer.codec.MessageFrameReader;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Message;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec;
import dev.cetera.raftpb.MessageCodec.Decoded;
import dev.cetera.testkit.Seeds;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

final class FramesTest {
    private static final long FOLLOWER = 0x1145ebed5a87d08dL;
    private static final long LEADER = 0x0a658211b07521cdL;

    /// An append stream captured from an etcd 3.3.27 leader.
    private static final byte[] CAPTURED = hex("""
            02 0000000000000034
               08 03 10 8da19fd4d5fdfaa211 18 cdc3d4839bc2e0b20a 20 02 28 01 30 03
               3a 06 08 00 10 02 18 04 40 03 4a 08 12 06 0a 00 10 00 18 00 50 00 58 00
            01 0000000000000000 0000000000000007
            00
            01 0000000000000001 0000000000000023
               08 00 10 02 18 09 22 1b
                 22 0c 0a04 666f6f31 1204 62617231
                 a206 0a 08 848aeee1d4c0a8f926
               0000000000000008
            """);

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replaceAll("\\s", ""));
    }

    private static Message.Append append(long term, long prevTerm, long prevIndex, long commit, Entry... entries) {
        return new Message.Append(FOLLOWER, LEADER, term, prevTerm, prevIndex, List.of(entries), commit);
    }

    private static Entry entry(long term, long index, byte[] data) {
        return new Entry(term, index, EntryType.NORMAL, data);
    }

    /// The last frame is skipped: it does not continue the log, because the capture omits four entries before it.
    @Test
    void decodesAnAppendStreamCapturedFromEtcd() throws MalformedException {
        var decodedMessages = new ArrayList<Decoded>();
        var reader = StreamType.APPEND.reader(FOLLOWER, LEADER);
        int lastFrameOffset = CAPTURED.length - (1 + 8 + 8 + 35 + 8);
        reader.read(Unpooled.wrappedBuffer(CAPTURED, 0, lastFrameOffset), decodedMessages::add);
        assertThat(decodedMessages)
                .containsExactly(
                        new Decoded.RaftMessage(append(2, 1, 3, 3, entry(2, 4, Entry.NO_DATA))),
                        new Decoded.RaftMessage(append(2, 2, 4, 7)),
                        new Decoded.LinkHeartbeat());
    }

    @Test
    void encodesTheSameBytesAsEtcdsAppendStream() {
        var writer = StreamType.APPEND.writer();
        var out = Unpooled.buffer();
        var noOp = entry(2, 4, Entry.NO_DATA);
        for (var message : List.of(append(2, 1, 3, 3, noOp), append(2, 2, 4, 7))) {
            int size = writer.size(message);
            int bytesBefore = out.readableBytes();
            writer.write(message, out);
            assertThat(out.readableBytes() - bytesBefore).isEqualTo(size);
        }
        writer.writeHeartbeat(out);
        byte[] written = new byte[out.readableBytes()];
        out.readBytes(written);
        assertThat(CAPTURED).startsWith(written);
    }

    private static List<Message> appendsOfOneLeader(Random random) {
        var messages = new ArrayList<Message>();
        long term = 1;
        long index = 0;
        long lastTerm = 0;
        for (int i = 0; i < 40; i++) {
            if (random.nextInt(5) == 0) {
                term++;
            }
            if (random.nextInt(6) == 0) { // back to where the follower is
                index = random.nextLong(index + 1);
                lastTerm = index == 0 ? 0 : 1;
            }
            var entries = new ArrayList<Entry>();
            for (int n = random.nextInt(4); n > 0; n--) {
                byte[] data = new byte[random.nextInt(3000)];
                random.nextBytes(data);
                entries.add(entry(term, index + entries.size() + 1, data));
            }
            messages.add(append(term, lastTerm, index, random.nextInt(100), entries.toArray(new Entry[0])));
            index += entries.size();
            lastTerm = entries.isEmpty() ? lastTerm : term;
        }
        return messages;
    }

    @Test
    void streamsRoundTripUnderAnyFragmentation() throws MalformedException {
        for (long seed : Seeds.range(0, 200)) {
            var random = new Random(seed);
            var type = random.nextBoolean() ? StreamType.MESSAGE : StreamType.APPEND;
            var messages = appendsOfOneLeader(random);
            var writer = type.writer();
            var stream = Unpooled.buffer();
            for (var message : messages) {
                int size = writer.size(message);
                int bytesBefore = stream.readableBytes();
                writer.write(message, stream);
                assertThat(stream.readableBytes() - bytesBefore).isEqualTo(size);
                if (random.nextInt(3) == 0) {
                    writer.writeHeartbeat(stream);
                }
            }
            var reader = type.reader(FOLLOWER, LEADER);
            var decodedMessages = new ArrayList<Message>();
            while (stream.isReadable()) {
                int length = Math.min(stream.readableBytes(), 1 + random.nextInt(random.nextBoolean() ? 3 : 5000));
                reader.read(stream.readSlice(length), decoded -> {
                    if (decoded instanceof Decoded.RaftMessage(Message message)) {
                        decodedMessages.add(message);
                    }
                });
            }
            assertThat(decodedMessages).as("seed " + seed).isEqualTo(messages);
        }
    }

    /// The reader does not retain a buffer of this size.
    @ParameterizedTest
    @EnumSource(StreamType.class)
    void messageLargerThanOneMebibyteRoundTrips(StreamType type) throws MalformedException {
        var messages = List.<Message>of(
                append(1, 0, 0, 0, entry(1, 1, new byte[(1 << 20) + 1])),
                append(1, 1, 1, 1, entry(1, 2, new byte[(1 << 20) + 1])),
                append(1, 1, 2, 2));
        var writer = type.writer();
        var stream = Unpooled.buffer();
        messages.forEach(message -> writer.write(message, stream));
        var reader = type.reader(FOLLOWER, LEADER);
        var decodedMessages = new ArrayList<Message>();
        while (stream.isReadable()) {
            reader.read(stream.readSlice(Math.min(stream.readableBytes(), 8192)), decoded -> {
                if (decoded instanceof Decoded.RaftMessage(Message message)) {
                    decodedMessages.add(message);
                }
            });
        }
        assertThat(decodedMessages).isEqualTo(messages);
    }

    @Test
    void largeSnapshotMessageIsReadWithoutConsumingTheDatabase() throws MalformedException {
        var meta = new SnapshotMeta(7, 3, ConfState.of(List.of(1L, 2L)));
        var install = new Message.InstallSnapshot(2, 1, 5, new Snapshot(meta, new byte[(1 << 20) + 1]));
        var posted = Unpooled.buffer();
        StreamType.MESSAGE.writer().write(install, posted);
        int size = posted.readableBytes() - Long.BYTES;
        posted.writeByte(7);
        var frames = new MessageFrameReader();
        assertThat(frames.next(posted)).isEqualTo(new Decoded.RaftMessage(install));
        assertThat(frames.messageLength()).isEqualTo(size);
        assertThat(posted.readableBytes()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            APPEND  | 03                                            | failed to parse type 3 in msgappv2 stream
            APPEND  | ff                                            | failed to parse type 255 in msgappv2 stream
            APPEND  | 01 0000000000000001                           | entries in msgappv2 stream before their log position is known
            APPEND  | 02 0000000020000001                           | rafthttp: error limit exceeded
            APPEND  | 02 ffffffffffffffff                           | rafthttp: error limit exceeded
            APPEND  | 02 0000000000000008 0808 1001 1802 2002       | non-append message in msgappv2 stream
            MESSAGE | 0000000020000001                              | rafthttp: error limit exceeded
            MESSAGE | 8000000000000000                              | rafthttp: error limit exceeded
            MESSAGE | 0000000000000002 0a00                         | proto: wrong wireType = 2 for field Type
            """)
    void malformedFramesAreRejected(StreamType type, String bytes, String expectedMessage) {
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> type.reader(1, 2).read(Unpooled.wrappedBuffer(hex(bytes)), _ -> {}))
                .withMessage(expectedMessage);
    }

    @Test
    void nonContiguousEntriesAreRejected() throws MalformedException {
        var reader = StreamType.APPEND.reader(FOLLOWER, LEADER);
        var first = Unpooled.buffer();
        StreamType.APPEND.writer().write(append(2, 2, 4, 3), first);
        reader.read(first, _ -> {});
        byte[] misplacedEntry = MessageCodecBytes.entry(entry(2, 6, Entry.NO_DATA));
        var frame = Unpooled.buffer();
        frame.writeByte(1)
                .writeLong(1)
                .writeLong(misplacedEntry.length)
                .writeBytes(misplacedEntry)
                .writeLong(3);
        assertThatExceptionOfType(MalformedException.class).isThrownBy(() -> reader.read(frame, _ -> {}));
    }

    @Test
    void announcedFrameLengthIsNotPreallocated() throws MalformedException {
        var frameAccumulator = new FrameAccumulator();
        frameAccumulator.expect(FrameReader.MAX_FRAME_BYTES);
        assertThat(frameAccumulator.fill(Unpooled.wrappedBuffer(new byte[10_000])))
                .isFalse();
        assertThat(frameAccumulator.bytes().length).isLessThan(32_000);
        frameAccumulator.expect(3);
        assertThat(frameAccumulator.fill(Unpooled.wrappedBuffer(new byte[2]))).isFalse();
        assertThat(frameAccumulator.fill(Unpooled.wrappedBuffer(new byte[] {7, 8})))
                .isTrue();
        assertThat(frameAccumulator.bytes()).startsWith(0, 0, 7);
    }

    private static final class MessageCodecBytes {
        static byte[] entry(Entry entry) {
            var buffer = java.nio.ByteBuffer.allocate(MessageCodec.size(entry));
            MessageCodec.encode(entry, buffer);
            return buffer.array();
        }
    }
}
