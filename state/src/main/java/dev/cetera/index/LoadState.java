package dev.cetera.index;

import com.google.protobuf.ByteString;
import dev.cetera.index.Checkpoint.RunId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The durable progress of a [BulkLoad]. Immutable.
///
/// ```
/// version | source | position | sorted runs | inputs | output bytes | output, unless its bytes are 0 | CRC-32C u32
/// ```
///
/// Numbers without a width are varints. Byte strings and lists start with their length. A run is its number and the
/// checksum of its footer, u32.
///
/// @param source identifies the data that is being loaded
/// @param position the caller's description of how far it is
/// @param sortedRuns the temporary runs that wait for the next merge pass
/// @param inputs the temporary runs of the current merge pass
/// @param output the result so far, or null before the first checkpoint of the merge
/// @param outputBytes the size of `output`, after which its file may have an incomplete continuation
record LoadState(
        ByteString source,
        ByteString position,
        List<RunId> sortedRuns,
        List<RunId> inputs,
        @Nullable RunId output,
        long outputBytes) {
    /// Enough for a million runs.
    static final int MAX_BYTES = 8 << 20;

    private static final int VERSION = 1;

    byte[] encode() {
        var out = new ByteWriter().varint(VERSION);
        for (var string : List.of(source, position)) {
            out.varint(string.size()).bytes(string.toByteArray(), 0, string.size());
        }
        for (var runs : List.of(sortedRuns, inputs)) {
            out.varint(runs.size());
            runs.forEach(run -> out.varint(run.number()).fixed32(run.checksum()));
        }
        out.varint(outputBytes);
        if (output != null) {
            out.varint(output.number()).fixed32(output.checksum());
        }
        out.fixed32(checksum(out.array(), out.size()));
        return Arrays.copyOf(out.array(), out.size());
    }

    /// Returns null if the bytes are damaged or of another format version.
    static @Nullable LoadState decode(byte[] bytes) {
        int end = bytes.length - Integer.BYTES;
        if (end < 1 || bytes[0] != VERSION || new ByteReader(bytes, end).fixed32() != checksum(bytes, end)) {
            return null;
        }
        var in = new ByteReader(bytes, 1);
        var source = readByteString(bytes, in);
        var position = readByteString(bytes, in);
        var sortedRuns = readRuns(in);
        var inputs = readRuns(in);
        long outputBytes = in.varint();
        var output = outputBytes == 0 ? null : new RunId(in.varint(), in.fixed32());
        return new LoadState(source, position, sortedRuns, inputs, output, outputBytes);
    }

    private static ByteString readByteString(byte[] bytes, ByteReader in) {
        int length = (int) in.varint();
        return ByteString.copyFrom(bytes, in.skip(length), length);
    }

    private static List<RunId> readRuns(ByteReader in) {
        var runs = new ArrayList<RunId>();
        for (long count = in.varint(); count > 0; count--) {
            runs.add(new RunId(in.varint(), in.fixed32()));
        }
        return runs;
    }

    private static int checksum(byte[] bytes, int length) {
        var crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
