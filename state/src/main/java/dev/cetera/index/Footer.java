package dev.cetera.index;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The end of a [Run]'s file. Each pointer holds the checksum of its block, so the footer's checksum identifies the
/// whole file. Immutable.
///
/// ```
/// magic u32 | format version u32 | entries u64 | root pointer, as seven fixed-width numbers | CRC-32C u32
/// ```
record Footer(long entries, BlockPointer root) {
    static final int BYTES = 68;

    /// "CIDX" in ASCII.
    private static final int MAGIC = 0x43494458;

    private static final int VERSION = 1;

    byte[] encode() {
        var out = ByteBuffer.allocate(BYTES).putInt(MAGIC).putInt(VERSION).putLong(entries);
        out.putLong(root.offset()).putInt(root.length()).putInt(root.checksum());
        out.putLong(root.delta()).putLong(root.deltaBytes());
        out.putLong(root.minRevision()).putLong(root.maxRevision());
        return out.putInt(checksum(out.array())).array();
    }

    int checksum() {
        return checksum(encode());
    }

    /// Returns null if the bytes are damaged or of another format version.
    static @Nullable Footer decode(byte[] bytes) {
        var in = ByteBuffer.wrap(bytes);
        if (in.getInt() != MAGIC || in.getInt() != VERSION || in.getInt(BYTES - Integer.BYTES) != checksum(bytes)) {
            return null;
        }
        return new Footer(
                in.getLong(),
                new BlockPointer(
                        in.getLong(),
                        in.getInt(),
                        in.getInt(),
                        in.getLong(),
                        in.getLong(),
                        in.getLong(),
                        in.getLong()));
    }

    private static int checksum(byte[] encoded) {
        var crc = new CRC32C();
        crc.update(encoded, 0, BYTES - Integer.BYTES);
        return (int) crc.getValue();
    }
}
