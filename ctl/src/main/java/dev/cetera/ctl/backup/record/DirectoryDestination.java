package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.backup.AuthChange;
import dev.cetera.ctl.backup.BackupWriter;
import dev.cetera.ctl.backup.BaseSnapshot;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.IncomingSnapshot;
import dev.cetera.ctl.backup.Retention;
import dev.cetera.ctl.backup.store.DirectoryStore;
import dev.cetera.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/// A backup directory in format 1, in which every commit is durable at once.
record DirectoryDestination(Disk disk, Path directory, BackupWriter log) implements Destination {
    @Override
    public Catalog catalog() throws IOException {
        return Catalog.read(disk, directory);
    }

    @Override
    public Optional<SnapshotInfo> newestSnapshot(int chain) throws IOException {
        return catalog().chains().stream()
                .filter(candidate ->
                        candidate.number() == chain && !candidate.snapshots().isEmpty())
                .map(candidate -> candidate.snapshots().getLast())
                .map(newest -> new SnapshotInfo(newest.time().toEpochMilli(), AuthFingerprint.of(disk, newest.path())))
                .findAny();
    }

    @Override
    public PendingSnapshot newSnapshot() throws IOException {
        var file = new IncomingSnapshot(disk, directory);
        return new PendingSnapshot() {
            @Override
            public void write(ByteBuffer bytes) throws IOException {
                file.write(bytes);
            }

            @Override
            public long finish() throws IOException {
                return file.finish();
            }

            @Override
            public BaseSnapshot publish(int chain, long authFingerprint) throws IOException {
                return file.publish(chain, Instant.ofEpochMilli(System.currentTimeMillis()));
            }

            @Override
            public void close() throws IOException {
                file.close();
            }
        };
    }

    @Override
    public void add(AuthChange change) throws IOException {
        change.addTo(new DirectoryStore(disk, directory));
    }

    @Override
    public int expire(Instant cutoff, Consumer<String> warnings) throws IOException {
        return Retention.apply(disk, directory, cutoff, warnings);
    }

    @Override
    public void close() throws IOException {
        log.close();
    }
}
