package dev.cetera.lab.campaign;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;

/// A small tmpfs that can be filled up. Requires permission to mount file systems.
///
/// Confined to its owner's thread. Unmounted on JVM exit at the latest.
final class SmallDisk implements AutoCloseable {
    /// Enough for two full WAL segments and a member's other files.
    private static final String SIZE = "size=192m";

    private static final int BLOCK_BYTES = 64 << 10;

    private final Path directory;
    private final Path fillerFile;
    private final Thread shutdownHook;
    private boolean mounted = true;

    private SmallDisk(Path directory) {
        this.directory = directory;
        this.fillerFile = directory.resolve("ballast");
        this.shutdownHook = new Thread(this::unmount, "unmount " + directory);
    }

    /// Returns whether this process can mount file systems, by trying it under `directory`.
    static boolean isSupported(Path directory) throws IOException, InterruptedException {
        Path mountPoint = Files.createDirectories(directory.resolve("mount"));
        try {
            if (run(List.of("mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", mountPoint.toString())) != 0) {
                return false;
            }
            return run(List.of("umount", mountPoint.toString())) == 0;
        } catch (IOException e) {
            return false;
        } finally {
            Files.delete(mountPoint);
        }
    }

    static SmallDisk mount(Path directory) throws IOException, InterruptedException {
        Files.createDirectories(directory);
        int code = run(List.of("mount", "-t", "tmpfs", "-o", SIZE, "tmpfs", directory.toString()));
        if (code != 0) {
            throw new IOException("mount of a tmpfs at " + directory + " ended with " + code);
        }
        var disk = new SmallDisk(directory);
        Runtime.getRuntime().addShutdownHook(disk.shutdownHook);
        return disk;
    }

    private static int run(List<String> command) throws IOException, InterruptedException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
    }

    /// Uses up all free space.
    void fill() throws IOException {
        try (FileChannel file = FileChannel.open(
                fillerFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND)) {
            int size = BLOCK_BYTES;
            while (size > 0) {
                try {
                    var _ = file.write(ByteBuffer.allocate(size));
                } catch (IOException e) {
                    size /= 2;
                }
            }
        }
    }

    /// Releases the space that [#fill] used.
    void free() throws IOException {
        Files.deleteIfExists(fillerFile);
    }

    /// Unmounts the tmpfs and preserves its contents on the underlying disk, at the same path. It must no longer be
    /// in use.
    void preserveContents() throws IOException {
        Path copy = directory.resolveSibling(directory.getFileName() + ".kept");
        free();
        copyTree(directory, copy);
        close();
        Files.delete(directory);
        Files.move(copy, directory, StandardCopyOption.ATOMIC_MOVE);
    }

    private static void copyTree(Path from, Path to) throws IOException {
        Files.walkFileTree(from, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attributes) throws IOException {
                Files.createDirectories(to.resolve(from.relativize(dir)));
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                try (OutputStream out = Files.newOutputStream(to.resolve(from.relativize(file)))) {
                    Files.copy(file, out);
                }
                return FileVisitResult.CONTINUE;
            }
        });
    }

    @Override
    public void close() {
        if (mounted) {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
            unmount();
        }
    }

    private void unmount() {
        mounted = false;
        try {
            // Unmount lazily: a member may still have files open when the JVM exits.
            int code = run(List.of("umount", "-l", directory.toString()));
            if (code != 0) {
                throw new IllegalStateException("umount " + directory + " ended with " + code);
            }
        } catch (IOException e) {
            throw new IllegalStateException("umount " + directory, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
