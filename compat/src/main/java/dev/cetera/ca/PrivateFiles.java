package dev.cetera.ca;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Objects;

/// Writes files atomically and durably. New ones have mode 0600. Stateless.
public final class PrivateFiles {
    private PrivateFiles() {}

    /// Writes a new file.
    ///
    /// @throws FileAlreadyExistsException if the path exists
    static void create(Path file, String text) throws IOException {
        write(file.toAbsolutePath(), text, false);
    }

    /// Writes a file, or replaces the target of a symbolic link. Owner, group and mode are kept, because root may
    /// replace the file of a service.
    public static void replace(Path file, String text) throws IOException {
        write(Files.exists(file) ? file.toRealPath() : file.toAbsolutePath(), text, true);
    }

    private static void write(Path file, String text, boolean replace) throws IOException {
        var directory = Objects.requireNonNullElse(file.getParent(), file);
        if (!Files.isDirectory(directory)) {
            throw new NoSuchFileException(directory.toString());
        }
        // A temporary file has mode 0600 from its creation.
        var temporary = Files.createTempFile(directory, "." + file.getFileName(), ".tmp");
        try {
            try (var channel = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
                var bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
                while (bytes.hasRemaining()) {
                    var _ = channel.write(bytes);
                }
                if (replace && Files.exists(file)) {
                    copyAccess(file, temporary);
                }
                channel.force(true);
            }
            if (replace) {
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            } else {
                linkIfAbsent(temporary, file);
            }
        } finally {
            Files.deleteIfExists(temporary);
        }
        try (var channel = FileChannel.open(directory)) {
            channel.force(true);
        }
    }

    private static void copyAccess(Path from, Path to) throws IOException {
        if (!Files.getOwner(from).equals(Files.getOwner(to))) {
            Files.setOwner(to, Files.getOwner(from));
        }
        var target = Files.getFileAttributeView(to, PosixFileAttributeView.class);
        if (target != null) {
            var source = Files.readAttributes(from, PosixFileAttributes.class);
            if (!source.group().equals(target.readAttributes().group())) {
                target.setGroup(source.group());
            }
            target.setPermissions(source.permissions());
        }
    }

    /// Unlike a rename, a link fails atomically if the file exists.
    private static void linkIfAbsent(Path temporary, Path file) throws IOException {
        try {
            Files.createLink(file, temporary);
        } catch (FileAlreadyExistsException e) {
            throw e;
        } catch (FileSystemException | UnsupportedOperationException e) {
            Files.move(temporary, file);
        }
    }
}
