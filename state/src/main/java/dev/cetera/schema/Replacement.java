package dev.cetera.schema;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// A backend file received from another member, which will replace the local one ([Backend#replaceWith]). It can be
/// read beforehand, so that in-memory state can be rebuilt before the swap. Not thread-safe.
public final class Replacement implements Closeable {
    private final Path path;
    private final Bolt bolt;
    private final BackendPosition position;
    private boolean released;

    private Replacement(Path path, Bolt bolt, BackendPosition position) {
        this.path = path;
        this.bolt = bolt;
        this.position = position;
    }

    /// Opens the file and creates any missing buckets.
    ///
    /// @param shrinkPolicy the policy of the backend that it will replace
    public static Replacement open(Disk disk, Path path, ShrinkPolicy shrinkPolicy) throws IOException {
        var bolt = Bolt.open(disk, path, BoltOptions.DEFAULTS.withShrinkPolicy(shrinkPolicy));
        try {
            Backend.createBuckets(bolt);
            return new Replacement(path, bolt, BackendPosition.of(bolt));
        } catch (IOException | RuntimeException e) {
            bolt.close();
            throw e;
        }
    }

    /// Commits another annotation to a file that is not open.
    ///
    /// @param annotation null to remove it, so that the key index is rebuilt
    public static void annotate(Disk disk, Path path, @Nullable Annotation annotation) throws IOException {
        try (var bolt = Bolt.open(disk, path, BoltOptions.DEFAULTS);
                var tx = bolt.write()) {
            if (annotation != null) {
                tx.annotate(annotation.encode());
            }
            tx.commit();
        }
    }

    /// Returns a snapshot of the file. The caller must close it.
    public Snapshot snapshot() {
        return new Snapshot(bolt.read(), Snapshot.NO_GENERATION);
    }

    public Path path() {
        return path;
    }

    BackendPosition position() {
        return position;
    }

    /// Transfers ownership of the file to the backend.
    Bolt take() {
        released = true;
        return bolt;
    }

    /// Closes the file, unless the backend has taken it over.
    @Override
    public void close() throws IOException {
        if (!released) {
            released = true;
            bolt.close();
        }
    }
}
