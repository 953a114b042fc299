package dev.cetera.ctl.snapshot;

import dev.cetera.crypto.NativeCrypto;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Set;
import java.util.function.LongConsumer;

/// The file format of `snapshot save`: a backend followed by its SHA-256 hash. A file copied from a data directory has
/// no hash.
public final class SnapshotFile {
    /// Owner-only permissions for a member's directories.
    public static final FileAttribute<Set<PosixFilePermission>> OWNER_ONLY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    private static final int HASH_BYTES = 32;
    private static final int SECTOR_BYTES = 512;
    private static final int CHUNK_BYTES = 1 << 20;

    /// From this size on, loading the native SHA-256 takes less time than it saves in a program that runs without C2.
    private static final long NATIVE_HASH_BYTES = 32 << 20;

    private SnapshotFile() {}

    /// Returns whether a file of this size ends with a hash.
    public static boolean hasHash(long bytes) {
        return bytes % SECTOR_BYTES == HASH_BYTES;
    }

    /// Whether the hash is verified.
    public enum Checks {
        HASH,
        NONE
    }

    /// Signals that a snapshot has no hash.
    public static final class MissingHashException extends Exception {
        private static final long serialVersionUID = 1;

        MissingHashException() {
            super("snapshot missing hash but --skip-hash-check=false");
        }
    }

    /// Signals that a snapshot's hash does not match its contents.
    public static final class WrongHashException extends Exception {
        private static final long serialVersionUID = 1;

        WrongHashException(byte[] expected, byte[] actual) {
            super("expected sha256 " + formatBytes(expected) + ", got " + formatBytes(actual));
        }

        private static String formatBytes(byte[] bytes) {
            var text = new StringBuilder("[");
            for (byte value : bytes) {
                text.append(text.length() == 1 ? "" : " ").append(value & 0xff);
            }
            return text.append(']').toString();
        }
    }

    /// Creates a file that only its owner can read, because a snapshot has all keys and password hashes.
    public static FileChannel create(Path file) throws IOException {
        return FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    /// Copies a snapshot, strips the hash from the copy, and verifies it according to `checks`.
    ///
    /// @param progress receives the size of each copied chunk
    public static void copy(InputStream source, Path destination, Checks checks, LongConsumer progress)
            throws IOException, MissingHashException, WrongHashException {
        copy(source, destination, progress);
        try (var file = new RandomAccessFile(destination.toFile(), "rw")) {
            boolean hashed = hasHash(file.length());
            if (!hashed) {
                if (checks == Checks.HASH) {
                    throw new MissingHashException();
                }
                return;
            }
            var expected = new byte[HASH_BYTES];
            file.seek(file.length() - HASH_BYTES);
            file.readFully(expected);
            file.setLength(file.length() - HASH_BYTES);
            if (checks == Checks.HASH) {
                var actual = hash(file);
                if (!Arrays.equals(expected, actual)) {
                    throw new WrongHashException(expected, actual);
                }
            }
            file.getChannel().force(true);
        }
    }

    private static void copy(InputStream in, Path destination, LongConsumer progress) throws IOException {
        try (var out = Channels.newOutputStream(create(destination))) {
            var chunk = new byte[CHUNK_BYTES];
            for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
                out.write(chunk, 0, count);
                progress.accept(count);
            }
        }
    }

    private static byte[] hash(RandomAccessFile file) throws IOException {
        var digest = sha256();
        var chunk = new byte[CHUNK_BYTES];
        file.seek(0);
        for (int count = file.read(chunk); count >= 0; count = file.read(chunk)) {
            digest.update(chunk, 0, count);
        }
        return digest.digest();
    }

    /// Checks a file in place.
    ///
    /// @throws CorruptionException if its hash is missing or wrong
    public static void check(Disk disk, Path path) throws IOException {
        try (var file = disk.open(path, OpenMode.READ)) {
            long size = file.size();
            if (!hasHash(size)) {
                throw new CorruptionException(path, -1, "truncated snapshot");
            }
            if (size >= NATIVE_HASH_BYTES) {
                // A failure only makes the hash slower.
                var _ = NativeCrypto.install(NativeCrypto.Scope.SIGNATURES_AND_DATA);
            }
            long length = size - HASH_BYTES;
            var digest = sha256();
            var chunk = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, size));
            for (long offset = 0; offset < length; offset += CHUNK_BYTES) {
                var _ = file.read(chunk.clear().limit((int) Math.min(CHUNK_BYTES, length - offset)), offset);
                digest.update(chunk.flip());
            }
            var expected = new byte[HASH_BYTES];
            var _ = file.read(ByteBuffer.wrap(expected), length);
            if (!Arrays.equals(expected, digest.digest())) {
                throw new CorruptionException(path, -1, "wrong checksum of a snapshot");
            }
        }
    }

    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e); // every JDK provides SHA-256
        }
    }
}
