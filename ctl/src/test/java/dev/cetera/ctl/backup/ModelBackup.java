package dev.cetera.ctl.backup;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.ctl.backup.archive.Archive;
import dev.cetera.ctl.backup.archive.ArchiveWriter;
import dev.cetera.ctl.backup.archive.Envelope;
import dev.cetera.ctl.backup.store.DirectoryStore;
import dev.cetera.ctl.backup.store.Encryption;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.Disk;
import dev.cetera.disk.FakeDisk;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Revision;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A recorder without a cluster or threads, which writes chains at any revision in either format. The cluster has one
/// key, whose value is the number of the chain. Confined to one thread.
public final class ModelBackup implements Closeable {
    /// The format of a backup.
    public enum Format {
        DIRECTORY,
        ARCHIVE
    }

    private static final Instant CUTOFF = Instant.parse("2001-01-01T00:00:00Z");

    private final Disk disk;
    private final DirectoryStore store;
    private final @Nullable Archive archive;
    private final LogWriter writer;
    private long seconds;
    private long snapshotRevision;

    /// Opens the backup in the directory `backup` below `root`.
    public ModelBackup(Format format, Disk disk, Path root) throws IOException {
        this.disk = disk;
        this.store = new DirectoryStore(disk, root.resolve("backup"));
        if (format == Format.DIRECTORY) {
            archive = null;
            writer = BackupWriter.open(disk, store.directory(), _ -> {});
        } else {
            archive = Archive.open(store, Encryption.NONE, new FakeDisk(1), Path.of("/spool"));
            var _ = archive.resume(_ -> {});
            writer = archive.writer(archive.checkedLastEnvelope(Envelope.NONE), () -> 0);
        }
    }

    public int chain() {
        return writer.committed().chain();
    }

    public long clusterId() {
        return writer.committed().clusterId();
    }

    public long revision() {
        return writer.committed().end().revision();
    }

    /// Starts the next chain.
    public ModelBackup start(Gap gap, long clusterId, long revision) throws IOException {
        writer.endChain(gap);
        writer.startChain(clusterId, position(revision));
        return upload();
    }

    /// Logs some revisions.
    public ModelBackup write(int count) throws IOException {
        long revision = revision();
        for (int i = 0; i < count; i++) {
            writer.change(false, row(++revision));
            writer.endRevision(1000 * seconds, 1000 * seconds);
        }
        writer.commit(position(revision));
        return upload();
    }

    public ModelBackup snapshot() throws IOException {
        snapshotRevision = revision();
        var time = Instant.ofEpochSecond(++seconds);
        if (archive == null) {
            try (var file = new IncomingSnapshot(disk, store.directory())) {
                file.write(snapshotBytes());
                var _ = file.finish();
                var _ = file.publish(chain(), time);
            }
        } else {
            try (var file = archive.temporaryFile()) {
                file.file().write(snapshotBytes(), 0);
                var _ = archive.addSnapshot(chain(), revision(), time, 0, file.file());
            }
        }
        writer.rotateSoon();
        return write(0);
    }

    /// Records a change of the auth state at the current revision.
    public ModelBackup authChange(AuthChange.Kind kind) throws IOException {
        new AuthChange(chain(), revision(), Instant.ofEpochSecond(++seconds), kind).addTo(store);
        return this;
    }

    /// Applies a retention for which every snapshot is old.
    public ModelBackup expire() throws IOException {
        var _ = archive == null ? Retention.apply(disk, store.directory(), CUTOFF, _ -> {}) : archive.expire(CUTOFF);
        return this;
    }

    void release(int number) throws IOException {
        for (var chain : catalog().chains()) {
            if (chain.number() == number) {
                Marker.releasing(chain).addTo(store);
            }
        }
    }

    public Catalog catalog() throws IOException {
        return archive == null ? Catalog.read(disk, store.directory()) : archive.catalog();
    }

    /// Returns the restorable ranges, each as `chain: first-last`.
    public List<String> ranges() throws IOException {
        return catalog().chains().stream()
                .flatMap(chain -> chain.ranges().stream()
                        .map(range -> chain.number() + ": " + range.firstRevision() + "-" + range.lastRevision()))
                .toList();
    }

    /// Returns the range from the last snapshot to the end of the log.
    String lastRange() {
        return chain() + ": " + snapshotRevision + "-" + revision();
    }

    private Position position(long revision) {
        return new Position(revision, 1, null, 1000 * seconds, revision);
    }

    private byte[] row(long revision) {
        return KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8("chain"))
                .setValue(ByteString.copyFromUtf8(String.valueOf(chain())))
                .setCreateRevision(1)
                .setModRevision(revision)
                .setVersion(revision)
                .build()
                .toByteArray();
    }

    private ByteBuffer snapshotBytes() throws IOException {
        var scratch = new FakeDisk(1);
        var path = Path.of("/db");
        try (var bolt = Bolt.open(scratch, path, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            tx.createBucket(Bucket.KEY.bytes()).put(Revision.putKey(revision(), 0), row(revision()));
            tx.commit();
        }
        var backend = scratch.bytes(path);
        var hash = SnapshotFile.sha256().digest(backend);
        return ByteBuffer.allocate(backend.length + hash.length)
                .put(backend)
                .put(hash)
                .flip();
    }

    private ModelBackup upload() throws IOException {
        if (archive != null && writer instanceof ArchiveWriter archiveWriter) {
            archiveWriter.flush();
            while (archive.pendingBytes() > 0) {
                var _ = archive.uploadNext();
            }
        }
        return this;
    }

    @Override
    public void close() throws IOException {
        try (archive) {
            ((Closeable) writer).close();
        }
    }
}
