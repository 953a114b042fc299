package dev.cetera.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;

/// The real file system. Files use direct system calls on 64-bit Linux ([PosixFile]), and the JDK elsewhere
/// ([PortableFile]). Immutable.
final class RealDisk implements Disk {
    private static final EnumSet<PosixFilePermission> OWNER_ONLY =
            EnumSet.copyOf(PosixFilePermissions.fromString("rwx------"));

    private final boolean usePosix;
    private final PosixFile.DescriptorCloser closer;

    RealDisk() {
        this(Posix.AVAILABLE);
    }

    RealDisk(boolean usePosix) {
        this(usePosix, Posix::close);
    }

    RealDisk(boolean usePosix, PosixFile.DescriptorCloser closer) {
        this.usePosix = usePosix;
        this.closer = closer;
    }

    @Override
    public DiskFile open(Path path, OpenMode mode) throws IOException {
        return usePosix ? PosixFile.open(path, mode, closer) : PortableFile.open(path, mode);
    }

    @Override
    @SuppressWarnings("StreamResourceLeak") // the stream passes through restarting() and is closed below
    public List<String> list(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            throw new NoSuchFileException(directory.toString());
        }
        try (var entries = retryOnEintr(() -> Files.newDirectoryStream(directory))) {
            var names = new ArrayList<String>();
            for (var entry : entries) {
                names.add(entry.getFileName().toString());
            }
            names.sort(null);
            return names;
        }
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) {
        return Files.isDirectory(path);
    }

    @Override
    public long size(Path path) throws IOException {
        return retryOnEintr(() -> Files.size(path));
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        retryOnEintr(() -> Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY)));
    }

    @Override
    public String mode(Path directory) throws IOException {
        var view = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
        return view == null
                ? OWNER_ONLY_MODE
                : "d" + PosixFilePermissions.toString(view.readAttributes().permissions());
    }

    @Override
    public boolean isWritable(Path directory) {
        return Files.isWritable(directory);
    }

    @Override
    public long usableBytes(Path directory) {
        return directory.toFile().getUsableSpace();
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        retryOnEintr(() -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE));
    }

    @Override
    public void delete(Path path) throws IOException {
        retryOnEintr(() -> {
            Files.delete(path);
            return path;
        });
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        if (usePosix) {
            Posix.syncDirectory(directory);
            return;
        }
        try (var channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @FunctionalInterface
    interface Operation<T> {
        T run() throws IOException;
    }

    /// Repeats an operation while it fails with EINTR. The JDK does that for calls on files, but not for mkdir,
    /// opendir, rename and unlink, and it reports the error only as text.
    static <T> T retryOnEintr(Operation<T> operation) throws IOException {
        while (true) {
            try {
                return operation.run();
            } catch (FileSystemException e) {
                if (!String.valueOf(e.getReason()).startsWith("Interrupted system call")) {
                    throw e;
                }
            }
        }
    }
}
