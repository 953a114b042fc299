package dev.cetera.index.load;

import dev.cetera.disk.CorruptionException;
import dev.cetera.index.IndexSnapshot;
import dev.cetera.index.KeyVersion;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// Verifies backend records against the checksums in the index, and remembers a failure, so that the member stops even
/// if the reader that found it only fails its request. Thread-safe.
public final class RecordVerifier {
    private final Path file;
    private volatile @Nullable CorruptionException damage;

    public RecordVerifier(Path file) {
        this.file = file;
    }

    /// Returns the key-value of a record that was read for a version.
    public KeyValue verify(KeyVersion version, byte[] record) throws CorruptionException {
        int actualChecksum = RecordSums.checksum(record);
        if (actualChecksum != version.checksum() || record.length != version.bytes()) {
            throw mismatch(
                    version.main(),
                    version.sub(),
                    "expected " + HexFormat.of().toHexDigits(version.checksum()) + ", found "
                            + HexFormat.of().toHexDigits(actualChecksum));
        }
        return KeyValue.of(record);
    }

    /// Verifies a record that was found by a scan, and returns its version.
    ///
    /// @param index a snapshot that was retained before the backend's was opened, and is not older than the record
    public KeyVersion verify(IndexSnapshot index, byte[] revisionKey, KeyValue record) throws IOException {
        long main = Revision.mainOf(revisionKey);
        int sub = (int) Revision.subOf(revisionKey);
        var version = record.isWellFormed() ? index.versionAt(IndexKeys.of(record.key()), main, sub) : null;
        if (version == null || version.tombstone() != Revision.isTombstone(revisionKey)) {
            throw mismatch(main, sub, "the key index has no such record");
        }
        var _ = verify(version, record.encoded());
        return version;
    }

    private CorruptionException mismatch(long main, int sub, String detail) {
        return corrupt("checksum mismatch at key revision " + main + "_" + sub + ": " + detail
                + "; replace this member, or restore a backup");
    }

    public CorruptionException missing(long main, long sub) {
        return corrupt("revision " + main + "_" + sub + " is missing");
    }

    public CorruptionException corrupt(String message) {
        var corruption = new CorruptionException(file, -1, message);
        damage = corruption;
        return corruption;
    }

    /// Throws if any thread has found damage.
    public void requireIntact() throws CorruptionException {
        var corruption = damage;
        if (corruption != null) {
            throw corruption;
        }
    }
}
