package dev.cetera.ctl.backup;

import com.google.protobuf.ByteString;
import dev.cetera.ctl.snapshot.ScratchFile;
import dev.cetera.disk.Disk;
import dev.cetera.schema.KeyValue;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.Consumer;

/// Lists the changes of a prefix in a chain's log. A revision's time follows its changes in the log, so they are held
/// back until it is read. Confined to one thread.
public final class ChangeListing implements Closeable {
    /// A put or delete of one key.
    ///
    /// @param time when the recorder received it
    public record Change(int chain, long revision, Instant time, boolean delete, ByteString key) {}

    /// Receives the changes in order.
    public interface Visitor {
        void accept(Change change) throws IOException;
    }

    private final Disk disk;
    private final ByteString prefix;
    private final long firstRevision;
    private final Instant since;

    /// The matching changes of the current revision: 1 for a delete or 0, then the key.
    private final ScratchFile pending;

    /// Creates a listing of the changes from `firstRevision` on that were received at or after `since`.
    public ChangeListing(Disk disk, ByteString prefix, long firstRevision, Instant since, Path scratch) {
        this.disk = disk;
        this.prefix = prefix;
        this.firstRevision = firstRevision;
        this.since = since;
        this.pending = new ScratchFile(scratch);
    }

    /// Lists one chain. Damage is passed to `problems`, and the listing continues with the next segment.
    public void list(Chain chain, Visitor visitor, Consumer<String> problems) throws IOException {
        long afterRevision = Math.max(0, firstRevision - 1);
        for (var snapshot : chain.snapshots()) {
            if (snapshot.time().isBefore(since)) {
                afterRevision = Math.max(afterRevision, snapshot.revision());
            }
        }
        for (var segment : chain.segmentsAfter(afterRevision)) {
            pending.clear();
            try {
                var _ = segment.read(disk, afterRevision, filter(chain.number(), visitor));
            } catch (DamagedLogException e) {
                problems.accept(String.valueOf(e.getMessage()));
            }
        }
        for (var missing : chain.missingSegments()) {
            problems.accept(String.valueOf(missing.getMessage()));
        }
    }

    private LogVisitor filter(int chain, Visitor visitor) {
        return new LogVisitor() {
            @Override
            public void change(long revision, int sub, boolean delete, byte[] row) throws IOException {
                var key = KeyValue.of(row).key();
                if (ByteString.copyFrom(key).startsWith(prefix)) {
                    var record = ByteBuffer.allocate(1 + key.length).put((byte) (delete ? 1 : 0));
                    var _ = pending.add(record.put(key).array());
                }
            }

            @Override
            public boolean endOfRevision(long revision, long receivedMillis, long completeMillis) throws IOException {
                var time = Instant.ofEpochMilli(receivedMillis);
                if (!time.isBefore(since)) {
                    pending.forEach(record -> visitor.accept(new Change(
                            chain, revision, time, record[0] == 1, ByteString.copyFrom(record, 1, record.length - 1))));
                }
                pending.clear();
                return true;
            }
        };
    }

    @Override
    public void close() throws IOException {
        pending.close();
    }
}
