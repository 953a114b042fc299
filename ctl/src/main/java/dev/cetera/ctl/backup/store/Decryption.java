package dev.cetera.ctl.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.text.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Decrypts the objects that are age files, and passes on the others. Immutable.
public final class Decryption {
    public static final String IDENTITY_PREFIX = "AGE-SECRET-KEY-";

    private static final byte[] MAGIC = "age-encryption.org/".getBytes(UTF_8);
    private static final byte[] ARMOR = "-----BEGIN AGE ENCRYPTED FILE-----".getBytes(UTF_8);
    private static final Pattern UNSUPPORTED_IDENTITY = Pattern.compile(IDENTITY_PREFIX + "PQ-|AGE-PLUGIN-");
    private static final int MAX_FILE_BYTES = 1 << 20;

    private final List<Path> files;
    private final List<String> identities;

    private Decryption(List<Path> files, List<String> identities) {
        this.files = files;
        this.identities = identities;
    }

    /// Reads identity files as `age-keygen` writes them, and passes over post-quantum and plugin keys.
    ///
    /// @param standardInput read for the name `-`
    /// @throws IllegalArgumentException if one has no X25519 key or another kind of line, which is never quoted
    public static Decryption ofIdentityFiles(List<Path> files, InputStream standardInput) throws IOException {
        var identities = new ArrayList<String>();
        for (var file : files) {
            if (file.toString().equals("-")) {
                identities.addAll(identities(file, standardInput));
            } else {
                try (var in = Files.newInputStream(file)) {
                    identities.addAll(identities(file, in));
                }
            }
        }
        return new Decryption(List.copyOf(files), identities);
    }

    /// As [#ofIdentityFiles(List, InputStream)], without standard input.
    public static Decryption ofIdentityFiles(List<Path> files) throws IOException {
        return ofIdentityFiles(files, InputStream.nullInputStream());
    }

    private static List<String> identities(Path file, InputStream in) throws IOException {
        var bytes = in.readNBytes(MAX_FILE_BYTES);
        if (isAgeFile(bytes)) {
            throw new IllegalArgumentException(file + ": the file is encrypted; pipe 'age -d' into --identity -");
        }
        var lines = TextFiles.decodeAsciiFormat(bytes)
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .toList();
        var keys = lines.stream()
                .filter(line -> !UNSUPPORTED_IDENTITY.matcher(line).lookingAt())
                .toList();
        if (!lines.isEmpty() && (keys.isEmpty() || lines.getFirst().startsWith("-----BEGIN "))) {
            throw new IllegalArgumentException(file + ": has no X25519 key; post-quantum, plugin and SSH keys are not"
                    + " supported, so decrypt with 'age -d' instead");
        }
        if (keys.isEmpty() || !keys.stream().allMatch(key -> Age.isIdentity(key))) {
            throw new IllegalArgumentException(
                    file + ": expected private keys as age-keygen writes them (" + IDENTITY_PREFIX + "1...)");
        }
        return keys;
    }

    private static boolean isAgeFile(byte[] headBytes) {
        return startsWith(headBytes, MAGIC) || startsWith(headBytes, ARMOR);
    }

    private static boolean startsWith(byte[] bytes, byte[] prefix) {
        return bytes.length >= prefix.length && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
    }

    /// Whether a local file is an age file.
    public static boolean isEncrypted(Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            return false;
        }
        try (var in = Files.newInputStream(file)) {
            return isAgeFile(in.readNBytes(ARMOR.length));
        }
    }

    /// Returns the plain bytes of an object. Reading them throws [CorruptionException] if an age file is damaged.
    ///
    /// @param name for messages
    /// @throws WrongIdentityException if no identity fits
    public InputStream open(Path name, InputStream stored) throws IOException {
        var in = new PushbackInputStream(stored, ARMOR.length);
        var headBytes = in.readNBytes(ARMOR.length);
        in.unread(headBytes);
        if (!isAgeFile(headBytes)) {
            return in;
        }
        if (identities.isEmpty()) {
            throw new WrongIdentityException(name + " is encrypted; name the private key's file with --identity");
        }
        var plain = Age.decrypt(identities, name, in, startsWith(headBytes, ARMOR));
        if (plain == null) {
            var fileNames = files.stream().map(Path::toString).collect(Collectors.joining(", "));
            throw new WrongIdentityException("wrong key: no identity in " + fileNames + " decrypts " + name);
        }
        return plain;
    }
}
