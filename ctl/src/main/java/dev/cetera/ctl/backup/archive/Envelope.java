package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.Gap;
import dev.cetera.ctl.backup.Position;
import dev.cetera.ctl.backup.SegmentHeader;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.CorruptionException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/// The unencrypted start of a log object: all that a recorder needs to continue the log without a private key. A
/// segment of format 1 follows it, as an age file if the backup is encrypted. Immutable.
///
/// @param id random, so that a recorder can tell its own object from another's with the same name
/// @param previousId that of the object before it; 0 for the first
/// @param released whether the recorder stopped after it, so that a standby need not wait
/// @param header the segment's, with its digests [masked][#masked]
/// @param maskCheck shows whether a set of recipients is the one that masked the digests
/// @param damaged whether the object cannot be continued; if the envelope itself is damaged, the fields are estimates
public record Envelope(
        long sequence,
        long id,
        long previousId,
        long bodyBytes,
        int bodyChecksum,
        boolean released,
        SegmentHeader header,
        int maskCheck,
        boolean damaged) {
    static final int FORMAT = 2;
    static final int BYTES = 64 + SegmentHeader.BYTES;

    /// Stands for the end of an archive without log objects.
    public static final Envelope NONE = new Envelope(0, 0, 0, 0, 0, true, estimateHeader(0, 0, 0), 0, false);

    private static final int FIELDS_OFFSET = 16;
    private static final int FIELD_BYTES = 48;
    private static final int RELEASED = 1;

    /// Returns a header with only a chain and its revisions.
    static SegmentHeader estimateHeader(int chain, long baseRevision, long lastRevision) {
        var end = new Position(lastRevision, 0, null, 0, lastRevision);
        return new SegmentHeader(chain, Gap.NONE, 0, baseRevision, SegmentHeader.BYTES, false, end);
    }

    /// Reads the envelope of an object.
    static Envelope read(ObjectStore store, LogName name) throws IOException {
        return parse(name, store.readStart(name.text(), BYTES));
    }

    static Envelope parse(LogName name, byte[] headBytes) throws IOException {
        var bytes = ByteBuffer.wrap(headBytes);
        var fields = SegmentHeader.readSection(bytes, FIELDS_OFFSET, FIELD_BYTES);
        if (headBytes.length < BYTES
                || !bytes.slice(0, FIELDS_OFFSET).equals(SegmentHeader.version(FORMAT))
                || fields == null
                || fields.getLong() != name.sequence()) {
            return unreadable(name);
        }
        try {
            var header = SegmentHeader.parse(
                    Path.of(name.text()), bytes.slice(FIELDS_OFFSET + FIELD_BYTES, SegmentHeader.BYTES));
            return new Envelope(
                    name.sequence(),
                    fields.getLong(),
                    fields.getLong(),
                    fields.getLong(),
                    fields.getInt(),
                    (fields.getInt() & RELEASED) != 0,
                    header,
                    fields.getInt(),
                    false);
        } catch (CorruptionException _) {
            return unreadable(name);
        }
    }

    /// The object may have started a chain, whose number must not be used again.
    private static Envelope unreadable(LogName name) {
        var header = estimateHeader(name.chain() + 1, name.revision(), name.revision());
        return new Envelope(name.sequence(), 0, 0, 0, 0, false, header, 0, true);
    }

    ByteBuffer encode() {
        var fields = ByteBuffer.allocate(FIELD_BYTES)
                .putLong(sequence)
                .putLong(id)
                .putLong(previousId)
                .putLong(bodyBytes)
                .putInt(bodyChecksum)
                .putInt(released ? RELEASED : 0)
                .putInt(maskCheck);
        return ByteBuffer.allocate(BYTES)
                .put(SegmentHeader.version(FORMAT))
                .put(SegmentHeader.withChecksum(fields))
                .put(header.encode())
                .flip();
    }

    /// Returns the name of the object that follows this one.
    LogName nextName() {
        return new LogName(sequence + 1, header.chain(), header.end().revision());
    }

    /// Reads a whole object, and returns whether its body is the one that this envelope describes.
    boolean matchesBody(InputStream object) throws IOException {
        var _ = object.readNBytes(BYTES);
        var checksum = new CRC32C();
        long bytes = object.transferTo(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
        return bytes == bodyBytes && (int) checksum.getValue() == bodyChecksum;
    }

    Envelope asDamaged() {
        return new Envelope(sequence, id, previousId, bodyBytes, bodyChecksum, released, header, maskCheck, true);
    }

    /// Returns the segment's header. It lacks the digests if the recipients have changed.
    SegmentHeader unmasked(Encryption encryption) {
        return maskCheck == maskCheck(id, encryption) ? masked(header, id, encryption) : withDigest(header, null);
    }

    /// Masks the digests, or unmasks them. They are checksums of keys and values, from which a short value could be
    /// computed. The mask derives from the recipients, which a recorder has and the store does not.
    static SegmentHeader masked(SegmentHeader header, long id, Encryption encryption) {
        var digest = header.end().digest();
        var mask = mask(id, encryption);
        return digest == null
                ? header
                : withDigest(header, new Position.Digest(digest.all() ^ mask.getInt(), digest.puts() ^ mask.getInt()));
    }

    static int maskCheck(long id, Encryption encryption) {
        return mask(id, encryption).getInt(Long.BYTES);
    }

    private static ByteBuffer mask(long id, Encryption encryption) {
        var sha256 = SnapshotFile.sha256();
        sha256.update(ByteBuffer.allocate(Long.BYTES).putLong(id).flip());
        return ByteBuffer.wrap(sha256.digest(encryption.recipientBytes()));
    }

    private static SegmentHeader withDigest(SegmentHeader header, Position.@Nullable Digest digest) {
        var end = header.end();
        return header.withCommit(
                header.length(),
                header.continued(),
                new Position(end.revision(), end.liveKeys(), digest, end.completeMillis(), end.highestRevision()));
    }
}
