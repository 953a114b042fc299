package dev.cetera.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.disk.Disk;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.HardState;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;

/// Creates and reads the data directories of stopped members.
abstract class DataDirFixture {
    @TempDir
    Path directory;

    Path snapDir(String member) {
        return directory.resolve(member).resolve("member").resolve("snap");
    }

    String path(String name) {
        return directory.resolve(name).toString();
    }

    /// Writes a backend with the given number of keys, and then purges the first ones to leave free pages.
    Path createBackend(String member, int keys, int purgedKeys) throws IOException {
        var path = Files.createDirectories(snapDir(member)).resolve("db");
        try (var backend = Backend.open(Disk.real(), path)) {
            var value = new byte[1000];
            for (int i = 1; i <= keys; i++) {
                var keyValue = KeyValue.put(("k" + i).getBytes(UTF_8), i, i, 1, value, 0);
                backend.put(Bucket.KEY, Revision.putKey(i, 0), keyValue.encoded());
            }
            backend.consistentIndex(7);
            backend.commit();
            backend.purge(
                    backend.generation(),
                    IntStream.rangeClosed(1, purgedKeys)
                            .mapToObj(i -> Revision.putKey(i, 0))
                            .toList(),
                    RecordSums.EMPTY,
                    null);
        }
        return path;
    }

    /// Returns each key-value as `key=value @ createRevision, modRevision`.
    List<String> readKeyValues(Path database) throws IOException {
        var keyValues = new ArrayList<String>();
        try (var backend = Backend.open(Disk.real(), database)) {
            backend.forEach(Bucket.KEY, (_, encoded) -> {
                var keyValue = KeyValue.of(encoded);
                keyValues.add(new String(keyValue.key(), UTF_8) + "=" + new String(keyValue.value(), UTF_8) + " @ "
                        + keyValue.createRevision() + ", " + keyValue.modRevision());
            });
        }
        return keyValues;
    }

    static byte[] v2Set(String path, String value) {
        return Request.newBuilder()
                .setMethod("PUT")
                .setPath("/1" + path)
                .setVal(value)
                .build()
                .toByteArray();
    }

    /// Writes a WAL with these entries; the last one is not committed.
    void writeWal(String member, byte[]... entries) throws IOException {
        Files.createDirectories(snapDir(member));
        var wal = snapDir(member).resolveSibling("wal");
        try (var log = Wal.create(Disk.real(), wal, new Wal.Metadata(1, 2))) {
            var raftEntries = new ArrayList<Entry>();
            for (var data : entries) {
                raftEntries.add(new Entry(1, raftEntries.size() + 1, EntryType.NORMAL, data));
            }
            log.append(new HardState(1, 1, raftEntries.size() - 1), raftEntries);
            log.sync();
        }
    }
}
