package dev.cetera.ctl.transfer;

import dev.cetera.ctl.session.Signals;
import dev.cetera.disk.Disk;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/// A file with mode 0600 that gets its name only when it is whole and synced. Confined to one thread.
public final class PendingFile implements Closeable {
    private static final int BUFFER_BYTES = 1 << 16;

    private final Path target;
    private final Path directory;
    private final Path partial;
    private final Signals cleanup;
    private final FileChannel channel;
    private final OutputStream out;

    /// Starts a file. If `path` is a symbolic link, the file replaces its target.
    public PendingFile(Path path) throws IOException {
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw new IOException(path + " is not a regular file");
        }
        this.target = Files.exists(path) ? path.toRealPath() : path.toAbsolutePath();
        this.directory = Objects.requireNonNull(target.getParent());
        if (!Files.isDirectory(directory)) {
            throw new NoSuchFileException(directory.toString());
        }
        this.partial = Files.createTempFile(directory, ".ceteractl-", ".part");
        this.cleanup = Signals.onSignalWithoutGrace(() -> partial.toFile().delete());
        this.channel = FileChannel.open(partial, StandardOpenOption.WRITE);
        this.out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
    }

    public OutputStream out() {
        return out;
    }

    /// Publishes the file in place of any other.
    public void replace() throws IOException {
        publish(StandardCopyOption.ATOMIC_MOVE);
    }

    /// Publishes the file, and fails if its name is taken.
    public void create() throws IOException {
        publish();
    }

    private void publish(StandardCopyOption... options) throws IOException {
        out.flush();
        channel.force(true);
        Files.move(partial, target, options);
        Disk.real().syncDirectory(directory);
    }

    @Override
    public void close() throws IOException {
        try (cleanup;
                channel) {
            Files.deleteIfExists(partial);
        }
    }
}
