package dev.cetera.ctl.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/// Decrypts the objects that are age files, and passes on the others. Immutable.
public final class Decryption {
    public static final String IDENTITY_PREFIX = "AGE-SECRET-KEY-";

    private static final byte[] MAGIC = "age-encryption.org/".getBytes(UTF_8);
    private static final int MAX_FILE_BYTES = 1 << 20;

    private final List<Path> files;
    private final List<String> identities;

    private Decryption(List<Path> files, List<String> identities) {
        this.files = files;
        this.identities = identities;
    }

    /// Reads identity files as `age-keygen` writes them.
    ///
    /// @throws IllegalArgumentException if one has no identity or another kind of line, which is never quoted
    public static Decryption with(List<Path> files) throws IOException {
        var identities = new ArrayList<String>();
        for (var file : files) {
            List<String> keys;
            try (var in = Files.newInputStream(file)) {
                keys = new String(in.readNBytes(MAX_FILE_BYTES), UTF_8)
                        .lines()
                        .map(String::strip)
                        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                        .toList();
            }
            if (keys.isEmpty() || !keys.stream().allMatch(key -> Age.isIdentity(key))) {
                throw new IllegalArgumentException(
                        file + ": expected private keys as age-keygen writes them (" + IDENTITY_PREFIX + "1...)");
            }
            identities.addAll(keys);
        }
        return new Decryption(List.copyOf(files), identities);
    }

    /// Whether a local file is an age file.
    public static boolean isEncrypted(Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            return false;
        }
        try (var in = Files.newInputStream(file)) {
            return Arrays.equals(in.readNBytes(MAGIC.length), MAGIC);
        }
    }

    /// Returns the plain bytes of an object. Reading them throws [CorruptionException] if an age file is damaged.
    ///
    /// @param name for messages
    /// @throws WrongIdentityException if no identity fits
    public InputStream open(Path name, InputStream stored) throws IOException {
        var in = new PushbackInputStream(stored, MAGIC.length);
        var start = in.readNBytes(MAGIC.length);
        in.unread(start);
        if (!Arrays.equals(start, MAGIC)) {
            return in;
        }
        if (identities.isEmpty()) {
            throw new WrongIdentityException(name + " is encrypted; name the private key's file with --identity");
        }
        var plain = Age.decrypt(identities, name, in);
        if (plain == null) {
            var given = files.stream().map(Path::toString).collect(Collectors.joining(", "));
            throw new WrongIdentityException("wrong key: no identity in " + given + " decrypts " + name);
        }
        return plain;
    }
}
