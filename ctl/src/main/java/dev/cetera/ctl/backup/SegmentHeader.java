package dev.cetera.ctl.backup;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The start of a log segment: the format version, the segment's identity, and two copies of its commit record.
///
/// Only the commit record changes. It is written after the data that it covers is durable, one copy at a time. So all
/// bytes below its length must be valid, and all bytes above are an unfinished write. Immutable.
///
/// @param gap why the chain began
/// @param baseRevision the revision before the segment's first
/// @param length the committed length of the file
/// @param continued whether a later segment of the chain has been created
public record SegmentHeader(
        int chain, Gap gap, long clusterId, long baseRevision, long length, boolean continued, Position end) {
    static final int FORMAT = 1;
    static final int FIRST_COMMIT_OFFSET = 44;
    static final int SECOND_COMMIT_OFFSET = 100;
    public static final int BYTES = 156;

    /// `CETERABK` in ASCII.
    private static final long MAGIC = 0x434554455241424bL;

    private static final int IDENTITY_OFFSET = 16;
    private static final int COMMIT_BYTES = SECOND_COMMIT_OFFSET - FIRST_COMMIT_OFFSET;
    private static final int CONTINUED = 1;
    private static final int HAS_DIGEST = 2;

    public SegmentHeader withCommit(long newLength, boolean nowContinued, Position newEnd) {
        return new SegmentHeader(chain, gap, clusterId, baseRevision, newLength, nowContinued, newEnd);
    }

    /// Returns the first 16 bytes of a file in any backup format.
    public static ByteBuffer version(int format) {
        return withChecksum(ByteBuffer.allocate(IDENTITY_OFFSET).putLong(MAGIC).putInt(format));
    }

    public ByteBuffer encode() {
        var identity = ByteBuffer.allocate(FIRST_COMMIT_OFFSET - IDENTITY_OFFSET)
                .putInt(chain)
                .putInt(gap.code())
                .putLong(clusterId)
                .putLong(baseRevision);
        return ByteBuffer.allocate(BYTES)
                .put(version(FORMAT))
                .put(withChecksum(identity))
                .put(encodeCommit())
                .put(encodeCommit())
                .flip();
    }

    ByteBuffer encodeCommit() {
        var digest = end.digest();
        return withChecksum(ByteBuffer.allocate(COMMIT_BYTES)
                .putLong(length)
                .putLong(end.revision())
                .putLong(end.liveKeys())
                .putLong(end.completeMillis())
                .putLong(end.highestRevision())
                .putInt(digest == null ? 0 : digest.all())
                .putInt(digest == null ? 0 : digest.puts())
                .putInt((continued ? CONTINUED : 0) | (digest == null ? 0 : HAS_DIGEST)));
    }

    /// Reads a segment's header.
    ///
    /// @throws CorruptionException if the header is damaged
    /// @throws BackupException if it has another format version
    static SegmentHeader read(DiskFile file) throws IOException {
        var bytes = ByteBuffer.allocate(BYTES);
        var _ = file.read(bytes, 0);
        return parse(file.path(), bytes.flip());
    }

    /// As [#read], for the bytes from index 0 to the buffer's limit.
    public static SegmentHeader parse(Path path, ByteBuffer bytes) throws IOException {
        var version = readSection(bytes, 0, IDENTITY_OFFSET);
        if (version == null || version.getLong() != MAGIC) {
            throw new CorruptionException(path, 0, "damaged segment header");
        }
        int format = version.getInt();
        if (format != FORMAT) {
            throw new BackupException(path + " has backup format " + Integer.toUnsignedString(format)
                    + ", and this version of ceteractl reads format " + FORMAT);
        }
        var identity = readSection(bytes, IDENTITY_OFFSET, FIRST_COMMIT_OFFSET - IDENTITY_OFFSET);
        var commit = readSection(bytes, FIRST_COMMIT_OFFSET, COMMIT_BYTES);
        if (commit == null) {
            commit = readSection(bytes, SECOND_COMMIT_OFFSET, COMMIT_BYTES);
        }
        var header = identity == null || commit == null ? null : decode(identity, commit);
        if (header == null) {
            throw new CorruptionException(path, IDENTITY_OFFSET, "damaged segment header");
        }
        return header;
    }

    /// Returns the offset of the copy of the commit record that [#read] does not use.
    static int spareCommitOffset(DiskFile file) throws IOException {
        return readSection(file, FIRST_COMMIT_OFFSET, COMMIT_BYTES) == null
                ? FIRST_COMMIT_OFFSET
                : SECOND_COMMIT_OFFSET;
    }

    private static @Nullable SegmentHeader decode(ByteBuffer identity, ByteBuffer commit) {
        int chain = identity.getInt();
        int code = identity.getInt();
        long clusterId = identity.getLong();
        long baseRevision = identity.getLong();
        long length = commit.getLong();
        long revision = commit.getLong();
        long liveKeys = commit.getLong();
        long completeMillis = commit.getLong();
        long highestRevision = commit.getLong();
        var digest = new Position.Digest(commit.getInt(), commit.getInt());
        int flags = commit.getInt();
        var gap = Arrays.stream(Gap.values())
                .filter(candidate -> candidate.code() == code)
                .findAny();
        if (gap.isEmpty() || length < BYTES || revision < baseRevision || highestRevision < revision) {
            return null;
        }
        var end = new Position(
                revision, liveKeys, (flags & HAS_DIGEST) == 0 ? null : digest, completeMillis, highestRevision);
        return new SegmentHeader(chain, gap.get(), clusterId, baseRevision, length, (flags & CONTINUED) != 0, end);
    }

    /// Appends the checksum of the buffer's contents, and flips it.
    public static ByteBuffer withChecksum(ByteBuffer section) {
        return section.putInt(checksum(section.slice(0, section.position()))).flip();
    }

    /// Reads a section that ends with its checksum. Returns null if the checksum is wrong or the file is too short.
    static @Nullable ByteBuffer readSection(DiskFile file, long offset, int length) throws IOException {
        var bytes = ByteBuffer.allocate(length);
        var _ = file.read(bytes, offset);
        return readSection(bytes.flip(), 0, length);
    }

    /// Returns a section of a buffer that ends with its checksum, or null if that is wrong or cut off.
    public static @Nullable ByteBuffer readSection(ByteBuffer bytes, int offset, int length) {
        int bodyLength = length - Integer.BYTES;
        boolean valid = offset + length <= bytes.limit()
                && bytes.getInt(offset + bodyLength) == checksum(bytes.slice(offset, bodyLength));
        return valid ? bytes.slice(offset, length) : null;
    }

    static int checksum(ByteBuffer bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
