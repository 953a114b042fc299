package dev.cetera.ctl.systemd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;

/// A directory of drop-ins, in which systemd reads only the files named `*.conf`. Each change is atomic and durable.
/// Immutable.
public record DropInDirectory(Path path) {
    /// Returns the administrator's directory for a unit.
    public static DropInDirectory of(Unit unit) {
        return new DropInDirectory(Path.of("/etc/systemd/system", unit.id() + ".d"));
    }

    public boolean has(String name) {
        return Files.exists(path.resolve(name));
    }

    public String read(String name) throws IOException {
        return Files.readString(path.resolve(name));
    }

    public void write(String name, String text) throws IOException {
        if (Files.notExists(path)) {
            Files.setPosixFilePermissions(Files.createDirectories(path), PosixFilePermissions.fromString("rwxr-xr-x"));
            sync(path.resolve(".."));
        }
        var temporary = path.resolve(name + ".tmp");
        try (var file = FileChannel.open(temporary, CREATE, TRUNCATE_EXISTING, WRITE)) {
            var target = path.resolve(name);
            Files.setPosixFilePermissions(
                    temporary,
                    Files.exists(target)
                            ? Files.getPosixFilePermissions(target)
                            : PosixFilePermissions.fromString("rw-r--r--"));
            for (var bytes = ByteBuffer.wrap(text.getBytes(UTF_8)); bytes.hasRemaining(); ) {
                var _ = file.write(bytes);
            }
            file.force(true);
        } catch (IOException e) {
            Files.deleteIfExists(temporary);
            throw e;
        }
        rename(name + ".tmp", name);
    }

    public void rename(String name, String newName) throws IOException {
        Files.move(path.resolve(name), path.resolve(newName), StandardCopyOption.ATOMIC_MOVE);
        sync(path);
    }

    /// Deletes a file if it exists, and the directory if that was its last.
    public void delete(String name) throws IOException {
        if (!Files.deleteIfExists(path.resolve(name))) {
            return;
        }
        sync(path);
        try {
            if (!Files.isSymbolicLink(path)) {
                Files.delete(path);
            }
        } catch (DirectoryNotEmptyException _) {
            // The unit has other drop-ins.
        }
    }

    private static void sync(Path directory) throws IOException {
        try (var channel = FileChannel.open(directory)) {
            channel.force(true);
        }
    }
}
