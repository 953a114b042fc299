package dev.cetera.ctl.snapshot;

import dev.cetera.crypto.NativeCrypto;
import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.Disk;
import dev.cetera.disk.OpenMode;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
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
    private static final int CHUNK_BYTES = 1 << 18;

    /// From this size on, loading the native SHA-256 takes less time than it saves in a program that runs without C2.
    private static final long NATIVE_HASH_BYTES = 12 << 20;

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
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    /// Copies a snapshot, strips the hash from the copy, and verifies it according to `checks`.
    ///
    /// @param progress receives the size of each copied chunk
    public static void copy(InputStream source, Path destination, Checks checks, LongConsumer progress)
            throws IOException, MissingHashException, WrongHashException {
        try (var file = create(destination)) {
            var out = Channels.newOutputStream(file);
            var chunk = new byte[CHUNK_BYTES];
            for (int count = source.read(chunk); count >= 0; count = source.read(chunk)) {
                out.write(chunk, 0, count);
                progress.accept(count);
            }
            if (!hasHash(file.size())) {
                if (checks == Checks.HASH) {
                    throw new MissingHashException();
                }
                return;
            }
            long length = file.size() - HASH_BYTES;
            var expected = storedHash(file::read, length);
            file.truncate(length);
            if (checks == Checks.NONE) {
                file.force(true);
                return;
            }
            var actual = hashAndSync(file, length);
            if (!Arrays.equals(expected, actual)) {
                throw new WrongHashException(expected, actual);
            }
        }
    }

    /// Checks a snapshot that has been received into a file, and syncs it.
    ///
    /// @throws IOException if its hash is missing or wrong
    public static void checkAndSync(FileChannel file) throws IOException {
        long size = file.size();
        requireHash(size);
        requireEqual(hashAndSync(file, size - HASH_BYTES), storedHash(file::read, size - HASH_BYTES), size);
    }

    static void requireHash(long receivedBytes) throws IOException {
        if (!hasHash(receivedBytes)) {
            throw new IOException("sha256 checksum not found [bytes: " + receivedBytes + "]");
        }
    }

    static void requireEqual(byte[] actual, byte[] expected, long receivedBytes) throws IOException {
        if (!MessageDigest.isEqual(actual, expected)) {
            throw new IOException(
                    "the received snapshot does not match its sha256 checksum [bytes: " + receivedBytes + "]");
        }
    }

    /// Hashes the start of a file while another thread waits for the disk.
    private static byte[] hashAndSync(FileChannel file, long length) throws IOException {
        var sync = Background.start("sync", () -> {
            file.force(true);
            return file;
        });
        var hash = hash(file::read, length);
        var _ = sync.await();
        return hash;
    }

    /// Reads a file at a position.
    private interface Source {
        int read(ByteBuffer destination, long position) throws IOException;
    }

    private static byte[] hash(Source file, long length) throws IOException {
        var digest = sha256(length);
        var chunk = ByteBuffer.allocateDirect((int) Math.min(CHUNK_BYTES, length));
        for (long offset = 0; offset < length; offset += chunk.limit()) {
            fill(file, chunk.clear().limit((int) Math.min(CHUNK_BYTES, length - offset)), offset);
            digest.update(chunk.flip());
        }
        return digest.digest();
    }

    private static byte[] storedHash(Source file, long position) throws IOException {
        var hash = ByteBuffer.allocate(HASH_BYTES);
        fill(file, hash, position);
        return hash.array();
    }

    private static void fill(Source file, ByteBuffer buffer, long position) throws IOException {
        while (buffer.hasRemaining()) {
            if (file.read(buffer, position + buffer.position()) < 0) {
                throw new EOFException("a snapshot was truncated while it was read");
            }
        }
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
            long length = size - HASH_BYTES;
            if (!Arrays.equals(storedHash(file::read, length), hash(file::read, length))) {
                throw new CorruptionException(path, -1, "wrong checksum of a snapshot");
            }
        }
    }

    /// Starts to load what [#sha256(long)] needs for so many bytes, in the background.
    public static void prepareHash(long bytes) {
        if (bytes >= NATIVE_HASH_BYTES) {
            var _ = Background.start("native hash", () -> sha256(bytes));
        }
    }

    /// Returns the SHA-256 that is quickest for so many bytes.
    public static MessageDigest sha256(long bytes) {
        if (bytes >= NATIVE_HASH_BYTES) {
            // A failure only makes the hash slower.
            var _ = NativeCrypto.install(NativeCrypto.Scope.SIGNATURES_AND_DATA);
        }
        return sha256();
    }

    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e); // every JDK provides SHA-256
        }
    }
}
