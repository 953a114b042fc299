package dev.cetera.ctl.backup;

import static com.google.protobuf.ByteString.copyFromUtf8;

import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.ctl.snapshot.KeyHistory;
import dev.cetera.ctl.snapshot.SnapshotFile;
import dev.cetera.disk.Disk;
import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.Outcome;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// A model of a cluster's history, in which revision N happens at second N, with helpers to back it up.
public final class ModelCluster {
    public static final long ID = 0xc1;
    private static final Path DB = Path.of("/db");

    /// The events of revision 2 and later.
    private final List<List<Event>> revisions = new ArrayList<>();

    /// The snapshots by revision, which the crash tests need thousands of times.
    private final SortedMap<Long, byte[]> databases = new TreeMap<>();

    /// Commits a transaction: `k=v` is a put, `k=v@7` one with a lease, and `-k` a delete.
    public ModelCluster txn(String... changes) {
        long revision = revision() + 1;
        var keys = keys(revision());
        var events = new ArrayList<Event>();
        for (var change : changes) {
            var parts = change.replaceFirst("^-", "").split("[=@]", -1);
            var keyValue = KeyValue.newBuilder().setKey(copyFromUtf8(parts[0])).setModRevision(revision);
            var previous = keys.get(parts[0]);
            if (parts.length > 1) {
                keyValue.setValue(copyFromUtf8(parts[1]))
                        .setCreateRevision(previous == null ? revision : previous.getCreateRevision())
                        .setVersion(previous == null ? 1 : previous.getVersion() + 1)
                        .setLease(parts.length > 2 ? Long.parseLong(parts[2]) : 0);
            }
            var type = parts.length > 1 ? Event.EventType.PUT : Event.EventType.DELETE;
            events.add(Event.newBuilder().setType(type).setKv(keyValue).build());
        }
        revisions.add(events);
        return this;
    }

    public long revision() {
        return revisions.size() + 1L;
    }

    public List<Event> events(long revision) {
        return revisions.get((int) revision - 2);
    }

    public SortedMap<String, KeyValue> keys(long revision) {
        var keys = new TreeMap<String, KeyValue>();
        for (long current = 2; current <= revision; current++) {
            for (var event : events(current)) {
                keys.compute(event.getKv().getKey().toStringUtf8(), (_, _) -> isDelete(event) ? null : event.getKv());
            }
        }
        return keys;
    }

    public static Instant time(long revision) {
        return Instant.ofEpochSecond(revision);
    }

    public Position position(long revision) {
        return new Position(
                revision, keys(revision).size(), null, time(revision).toEpochMilli(), revision);
    }

    /// Logs and commits the revisions that follow the writer's last commit.
    public void appendLog(LogWriter writer, long maxRevision) throws IOException {
        for (long current = writer.committed().end().revision() + 1; current <= maxRevision; current++) {
            for (var event : events(current)) {
                writer.change(isDelete(event), row(event));
            }
            writer.endRevision(time(current).toEpochMilli(), time(current - 1).toEpochMilli());
        }
        writer.commit(position(maxRevision));
    }

    /// Adds a snapshot of the writer's last revision, and ends the segment.
    BaseSnapshot snapshot(Disk disk, Path directory, BackupWriter writer) throws IOException {
        long revision = writer.committed().end().revision();
        try (var file = new IncomingSnapshot(disk, directory)) {
            file.write(ByteBuffer.wrap(snapshotBytes(revision)));
            var _ = file.finish();
            var snapshot = file.publish(writer.committed().chain(), time(revision));
            writer.rotateSoon();
            writer.commit(position(revision));
            return snapshot;
        }
    }

    /// Returns the response of the `Snapshot` call at a revision.
    public byte[] snapshotBytes(long revision) throws IOException {
        var database = databases.get(revision);
        if (database == null) {
            var backend = backend(revision, 0).bytes(DB);
            var hash = SnapshotFile.sha256().digest(backend);
            database = ByteBuffer.allocate(backend.length + hash.length)
                    .put(backend)
                    .put(hash)
                    .array();
            databases.put(revision, database);
        }
        return database;
    }

    /// Returns a backend without a hash, with all rows up to a revision and a compaction that has not removed any yet.
    public byte[] backendBytes(long revision, long compactRevision) throws IOException {
        return backend(revision, compactRevision).bytes(DB);
    }

    /// Records a continuous backup from the first of some snapshots to the last revision.
    public void backUp(Disk disk, Path directory, long... snapshotRevisions) throws IOException {
        try (var writer = BackupWriter.open(disk, directory, _ -> {})) {
            writer.startChain(ID, position(snapshotRevisions[0]));
            for (long revision : snapshotRevisions) {
                appendLog(writer, revision);
                var _ = snapshot(disk, directory, writer);
            }
            appendLog(writer, revision());
        }
    }

    /// Returns what `HashKV` gives, by the code of the `hashkv` command.
    public RecordedHash hash(long revision, long compactRevision) throws IOException {
        var scratch = Path.of(System.getProperty("java.io.tmpdir"));
        return switch (KeyHistory.hash(backend(revision, compactRevision), DB, revision, scratch)) {
            case Outcome.Success(var hash) -> new RecordedHash(revision, hash.compactRevision(), hash.hash());
            case Outcome.Refused(var refusal) -> throw new AssertionError(refusal);
        };
    }

    private FakeDisk backend(long revision, long compactRevision) throws IOException {
        var disk = new FakeDisk(1);
        try (var bolt = Bolt.open(disk, DB, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            var rows = tx.createBucket(Bucket.KEY.bytes());
            for (long current = 2; current <= revision; current++) {
                int sub = 0;
                for (var event : events(current)) {
                    rows.put(
                            isDelete(event) ? Revision.tombstoneKey(current, sub) : Revision.putKey(current, sub),
                            row(event));
                    sub++;
                }
            }
            if (compactRevision > 0) {
                tx.createBucket(Bucket.META.bytes())
                        .put(MetaKey.SCHEDULED_COMPACTION.bytes(), Revision.putKey(compactRevision, 0));
            }
            tx.commit();
        }
        return disk;
    }

    private static boolean isDelete(Event event) {
        return event.getType() == Event.EventType.DELETE;
    }

    private static byte[] row(Event event) {
        return (isDelete(event) ? event.getKv().toBuilder().clearModRevision().build() : event.getKv()).toByteArray();
    }

    /// Returns the keys in a backend file.
    public static SortedMap<String, KeyValue> keysIn(Path file) throws IOException {
        var keys = new TreeMap<String, KeyValue>();
        try (var tx = Bolt.view(Disk.real(), file)) {
            KeyHistory.scan(tx, file, Long.MAX_VALUE, (revisionKey, value) -> {
                var keyValue = KeyValue.parseFrom(value);
                boolean absent = Revision.isTombstone(revisionKey) || value.length == 0;
                keys.compute(keyValue.getKey().toStringUtf8(), (_, _) -> absent ? null : keyValue);
            });
        }
        return keys;
    }

    /// Returns each whole revision in a chain's log, as `revision: keys`, with `-` before deleted keys.
    public static List<String> logOf(Disk disk, Chain chain) throws IOException {
        var lines = new ArrayList<String>();
        var keys = new StringBuilder();
        chain.read(disk, chain.segments().getFirst().baseRevision(), new LogVisitor() {
            @Override
            public void change(long revision, int sub, boolean delete, byte[] row) throws IOException {
                keys.append(delete ? " -" : " ")
                        .append(KeyValue.parseFrom(row).getKey().toStringUtf8());
            }

            @Override
            public boolean endOfRevision(long revision, long receivedMillis, long completeMillis) {
                lines.add(revision + ":" + keys);
                keys.setLength(0);
                return true;
            }
        });
        return lines;
    }
}
