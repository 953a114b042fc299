package dev.cetera.lab.fuzz;

import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.ProtoReader;
import dev.cetera.raftpb.ProtoWriter;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;

/// Mutates whole records of a WAL segment, and repairs the CRC chain. The bytes after the last parsable record are left
/// unchanged.
final class WalFrames {
    private static final int CRC_TYPE = 4;
    private static final int MAX_RECORD = 1 << 20;

    /// A WAL record.
    ///
    /// @param data the payload, empty if the record has none
    private record Frame(long type, int crc, byte[] data) {}

    private record Segment(List<Frame> frames, byte[] trailingBytes) {}

    private WalFrames() {}

    static final Mutation MUTATION = (input, random) -> {
        var segment = split(input);
        var frames = segment.frames;
        if (frames.isEmpty()) {
            return Havoc.INSTANCE.apply(input, random);
        }
        int index = random.nextInt(frames.size());
        var frame = frames.get(index);
        switch (random.nextInt(8)) {
            case 0 -> frames.remove(index);
            case 1 -> frames.add(random.nextInt(frames.size() + 1), frame);
            case 2 -> Collections.swap(frames, index, random.nextInt(frames.size()));
            case 3 -> frames.set(index, new Frame(type(random), frame.crc, frame.data));
            case 4 -> frames.subList(index, frames.size()).clear();
            default ->
                frames.set(index, new Frame(frame.type, frame.crc, ProtoMutation.INSTANCE.apply(frame.data, random)));
        }
        return join(segment, CrcMode.KEPT);
    };

    private static long type(Random random) {
        return random.nextInt(4) == 0 ? Havoc.extremeValue(random) : random.nextInt(7);
    }

    /// Recomputes all CRCs. The chain starts from the value in the segment's leading CRC record, which is trusted.
    static byte[] repair(byte[] input) {
        return join(split(input), CrcMode.REPAIRED);
    }

    private enum CrcMode {
        KEPT,
        REPAIRED
    }

    private static Segment split(byte[] input) {
        var in = ByteBuffer.wrap(input).order(ByteOrder.LITTLE_ENDIAN);
        var frames = new ArrayList<Frame>();
        int end = 0;
        while (in.remaining() >= 8) {
            long lengthField = in.getLong();
            long length = lengthField & 0xff_ffff_ffff_ffffL;
            int padding = lengthField < 0 ? (int) (lengthField >>> 56) & 7 : 0;
            if (length == 0 || length > MAX_RECORD || length + padding > in.remaining()) {
                break;
            }
            var frame = frame(input, in.position(), (int) length);
            if (frame == null) {
                break;
            }
            frames.add(frame);
            in.position(in.position() + (int) length + padding);
            end = in.position();
        }
        return new Segment(frames, Arrays.copyOfRange(input, end, input.length));
    }

    private static @org.jspecify.annotations.Nullable Frame frame(byte[] bytes, int offset, int length) {
        long type = 0;
        long crc = 0;
        byte[] data = {};
        try {
            var in = new ProtoReader("Record", bytes, offset, length);
            while (in.next()) {
                switch (in.field()) {
                    case 1 -> type = in.varint("Type");
                    case 2 -> crc = in.varint("Crc");
                    case 3 -> data = in.bytes("Data");
                    default -> in.skip();
                }
            }
        } catch (MalformedException e) {
            return null;
        }
        return new Frame(type, (int) crc, data);
    }

    private static byte[] join(Segment segment, CrcMode crcMode) {
        var out = new ByteArrayOutputStream();
        int crc = 0;
        for (var frame : segment.frames) {
            boolean isCrcRecord = frame.type == CRC_TYPE;
            if (crcMode == CrcMode.KEPT) {
                crc = frame.crc;
            } else if (isCrcRecord) {
                crc = crc == 0 ? frame.crc : crc;
            } else {
                crc = extendCrc(crc, frame.data);
            }
            var record = new ProtoWriter(16 + frame.data.length)
                    .varint(1, frame.type)
                    .varint(2, Integer.toUnsignedLong(crc));
            byte[] bytes = (isCrcRecord && frame.data.length == 0 ? record : record.bytes(3, frame.data)).toBytes();
            int padding = -bytes.length & 7;
            long lengthField = padding == 0 ? bytes.length : bytes.length | (0x80L | padding) << 56;
            out.writeBytes(ByteBuffer.allocate(8)
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .putLong(lengthField)
                    .array());
            out.writeBytes(bytes);
            out.writeBytes(new byte[padding]);
        }
        out.writeBytes(segment.trailingBytes);
        return out.toByteArray();
    }

    /// Continues a CRC-32C from `crc`. The bitwise algorithm is slow, but independent of the product's implementation.
    private static int extendCrc(int crc, byte[] data) {
        if (crc == 0) {
            var checksum = new CRC32C();
            checksum.update(data);
            return (int) checksum.getValue();
        }
        int register = ~crc;
        for (byte next : data) {
            register ^= next & 0xff;
            for (int bit = 0; bit < 8; bit++) {
                register = (register & 1) != 0 ? register >>> 1 ^ 0x82F63B78 : register >>> 1;
            }
        }
        return ~register;
    }
}
