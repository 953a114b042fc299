package dev.cetera.peer.codec;

import dev.cetera.raft.Entry;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.MessageCodec;
import dev.cetera.raftpb.MessageCodec.Decoded;
import dev.cetera.raftpb.ProtoReader;
import dev.cetera.raftpb.RaftCodec;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Decodes the frames of [AppendFrameWriter]. Confined to the stream's event loop.
public final class AppendFrameReader implements FrameReader {
    /// The limit on entries per frame, which is more than fit in a leader's 1 MiB append.
    private static final int MAX_ENTRIES = 1 << 18;

    /// The frame field that is being read.
    private enum FrameField {
        FRAME_TYPE,
        ENTRY_COUNT,
        ENTRY_SIZE,
        ENTRY,
        COMMIT_INDEX,
        MESSAGE_SIZE,
        MESSAGE
    }

    private final long localId;
    private final long remoteId;
    private final FrameAccumulator frameAccumulator = new FrameAccumulator();
    private FrameField nextField = FrameField.FRAME_TYPE;

    private long term;
    private long index;

    private long remainingEntries;
    private long frameBytes;
    private List<Entry> entries = new ArrayList<>();

    public AppendFrameReader(long localId, long remoteId) {
        this.localId = localId;
        this.remoteId = remoteId;
        frameAccumulator.expect(1);
    }

    @Override
    public void read(ByteBuf in, Consumer<Decoded> consumer) throws MalformedException {
        while (frameAccumulator.fill(in)) {
            var decoded = step();
            if (decoded != null) {
                consumer.accept(decoded);
            }
        }
    }

    /// Consumes the completed field and advances to the next. Returns the message if that field ended the frame.
    private @Nullable Decoded step() throws MalformedException {
        switch (nextField) {
            case FRAME_TYPE -> {
                return onType(frameAccumulator.bytes()[0]);
            }
            case ENTRY_COUNT -> onEntryCount(frameAccumulator.asLong());
            case ENTRY_SIZE -> expect(FrameField.ENTRY, checkedSize(frameAccumulator.asLong()));
            case ENTRY -> {
                entries.add(RaftCodec.readEntry(
                        new ProtoReader("Entry", frameAccumulator.bytes(), 0, frameAccumulator.length())));
                remainingEntries--;
                expectEntry();
            }
            case COMMIT_INDEX -> {
                return finishAppend(frameAccumulator.asLong());
            }
            case MESSAGE_SIZE -> expect(FrameField.MESSAGE, checkedSize(frameAccumulator.asLong()));
            case MESSAGE -> {
                return decodeFullMessage();
            }
        }
        return null;
    }

    private @Nullable Decoded onType(byte type) throws MalformedException {
        frameBytes = 0;
        switch (type) {
            case AppendFrameWriter.TYPE_HEARTBEAT -> {
                expect(FrameField.FRAME_TYPE, 1);
                return new Decoded.LinkHeartbeat();
            }
            case AppendFrameWriter.TYPE_ENTRIES -> expect(FrameField.ENTRY_COUNT, Long.BYTES);
            case AppendFrameWriter.TYPE_MESSAGE -> expect(FrameField.MESSAGE_SIZE, Long.BYTES);
            default ->
                throw new MalformedException(
                        "failed to parse type " + Byte.toUnsignedInt(type) + " in msgappv2 stream");
        }
        return null;
    }

    private void onEntryCount(long count) throws MalformedException {
        if (term == 0) {
            throw new MalformedException("entries in msgappv2 stream before their log position is known");
        }
        if (count < 0 || count > MAX_ENTRIES) {
            throw new MalformedException(Long.toUnsignedString(count) + " entries in one frame of msgappv2 stream");
        }
        remainingEntries = count;
        expectEntry();
    }

    private void expectEntry() {
        if (remainingEntries > 0) {
            expect(FrameField.ENTRY_SIZE, Long.BYTES);
        } else {
            expect(FrameField.COMMIT_INDEX, Long.BYTES);
        }
    }

    private Decoded finishAppend(long commit) throws MalformedException {
        if (commit < 0) {
            throw new MalformedException("commit " + Long.toUnsignedString(commit) + " in msgappv2 stream");
        }
        MessageCodec.checkSequence(term, term, index, entries);
        var append = new Message.Append(localId, remoteId, term, term, index, List.copyOf(entries), commit);
        entries = new ArrayList<>();
        index = append.lastIndex();
        expect(FrameField.FRAME_TYPE, 1);
        return new Decoded.RaftMessage(append);
    }

    private Decoded decodeFullMessage() throws MalformedException {
        var decoded = MessageCodec.decode(frameAccumulator.bytes(), 0, frameAccumulator.length());
        if (!(decoded instanceof Decoded.RaftMessage(Message.Append append))) {
            throw new MalformedException("non-append message in msgappv2 stream");
        }
        term = append.term();
        index = append.lastIndex();
        expect(FrameField.FRAME_TYPE, 1);
        return decoded;
    }

    private void expect(FrameField next, int length) {
        nextField = next;
        frameAccumulator.expect(length);
    }

    private int checkedSize(long size) throws MalformedException {
        if (size < 0 || size > MAX_FRAME_BYTES - frameBytes) {
            throw new MalformedException("rafthttp: error limit exceeded");
        }
        frameBytes += size;
        return (int) size;
    }

    @Override
    public boolean isInMessage() {
        return nextField != FrameField.FRAME_TYPE;
    }
}
