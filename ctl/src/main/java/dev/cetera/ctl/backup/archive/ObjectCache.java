package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.store.Decryption;
import dev.cetera.ctl.backup.store.FileStreams;
import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.backup.store.TemporaryFile;
import dev.cetera.disk.Disk;
import dev.cetera.disk.DiskFile;
import dev.cetera.disk.ForwardingDisk;
import dev.cetera.disk.OpenMode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/// A disk on which the name of an object opens its decrypted contents; for a log object, its segment. Paths with a
/// directory are local files as usual. An object is downloaded into a [TemporaryFile] when it is opened, because a
/// snapshot must be mapped and the log is read several times. Confined to one thread.
public final class ObjectCache extends ForwardingDisk implements Closeable {
    /// The path under which [#list] returns the store's names.
    public static final Path ROOT = Path.of("");

    private static final int MAX_SNAPSHOTS = 2;
    private static final int MAX_SEGMENTS = 1000;
    private static final long MAX_SEGMENT_BYTES = 1L << 30;

    private final Disk disk;
    private final ObjectStore store;
    private final Decryption decryption;
    private final Path scratch;

    // Least recently used first.
    private final SequencedMap<Path, TemporaryFile> snapshots = new LinkedHashMap<>();
    private final SequencedMap<Path, TemporaryFile> segments = new LinkedHashMap<>();

    private long segmentBytes;

    /// Creates an empty cache.
    ///
    /// @param scratch a directory for temporary files
    public ObjectCache(Disk disk, ObjectStore store, Decryption decryption, Path scratch) {
        super(disk);
        this.disk = disk;
        this.store = store;
        this.decryption = decryption;
        this.scratch = scratch;
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return directory.equals(ROOT) ? store.list("", "") : super.list(directory);
    }

    @Override
    public DiskFile open(Path path, OpenMode mode) throws IOException {
        if (path.getParent() != null) {
            return super.open(path, mode);
        }
        boolean isSnapshot = path.toString().endsWith(".db") || path.toString().endsWith(".db.age");
        var files = isSnapshot ? snapshots : segments;
        var file = files.get(path);
        if (file == null) {
            while (isSnapshot && snapshots.size() >= MAX_SNAPSHOTS) {
                snapshots.pollFirstEntry().getValue().close();
            }
            while (!isSnapshot && (segments.size() >= MAX_SEGMENTS || segmentBytes >= MAX_SEGMENT_BYTES)) {
                try (var evicted = segments.pollFirstEntry().getValue()) {
                    segmentBytes -= evicted.file().size();
                }
            }
            file = download(path);
            segmentBytes += isSnapshot ? 0 : file.file().size();
        }
        files.putLast(path, file);
        return file.withName(path);
    }

    private TemporaryFile download(Path name) throws IOException {
        var file = TemporaryFile.inTmpDir(disk, scratch);
        try (var in = store.read(name.toString())) {
            if (LogName.parse(name.toString()).isPresent()) {
                var _ = in.readNBytes(Envelope.BYTES);
            }
            var _ = FileStreams.write(file.file(), 0, decryption.open(name, in)::transferTo);
            return file;
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        for (var files : List.of(snapshots, segments)) {
            while (!files.isEmpty()) {
                files.pollFirstEntry().getValue().close();
            }
        }
    }
}
