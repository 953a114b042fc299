package dev.cetera.ctl.past;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.snapshot.ScratchFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The versions and deletions of one key in a [StoredHistory]. They are found oldest first, and kept outside the heap,
/// each with the offset of the one before it. Confined to one thread.
public final class StoredVersions implements KeyVersions, Closeable {
    private static final long NONE = -1;

    private final ScratchFile records;
    private long nextOffset = NONE;

    /// Creates an empty list.
    ///
    /// @param scratch a directory for a temporary file
    public StoredVersions(Path scratch) {
        this.records = new ScratchFile(scratch);
    }

    /// Adds the versions of a key.
    public void collect(StoredHistory history, ByteString key) throws IOException {
        var wanted = key.toByteArray();
        history.forEachChange((revision, isDeletion, record) -> {
            if (Arrays.equals(record.key(), wanted)) {
                var version = isDeletion ? dev.cetera.schema.KeyValue.deleteEvent(wanted, revision) : record;
                nextOffset = records.add(ByteBuffer.allocate(Long.BYTES + version.encoded().length)
                        .putLong(nextOffset)
                        .put(version.encoded())
                        .array());
            }
        });
    }

    @Override
    public @Nullable KeyValue next() throws IOException {
        if (nextOffset == NONE) {
            return null;
        }
        var record = ByteBuffer.wrap(records.get(nextOffset));
        nextOffset = record.getLong();
        return KeyValue.parseFrom(record);
    }

    @Override
    public void close() throws IOException {
        records.close();
    }
}
