package dev.cetera.warmup;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;

/// A temporary directory that only its owner can enter, and that [#close] deletes. Immutable.
public record ScratchDirectory(Path path) implements Closeable {
    private static final String PREFIX = "cetera-warm-up-";

    /// A directory of this age belongs to a process that was killed during its warm-up.
    private static final Duration ABANDONED_AFTER = Duration.ofMinutes(1);

    /// Creates a directory, and deletes this user's abandoned ones beside it.
    public static ScratchDirectory createIn(Path parent) throws IOException {
        var created = Files.createTempDirectory(parent, PREFIX);
        try (var siblings = Files.newDirectoryStream(parent, PREFIX + "[0-9]*")) {
            siblings.forEach(sibling -> deleteIfAbandoned(sibling, created));
        } catch (IOException | DirectoryIteratorException _) {
            // The parent may be writable without being readable.
        }
        return new ScratchDirectory(created);
    }

    private static void deleteIfAbandoned(Path sibling, Path ownDirectory) {
        try {
            var modifiedTime = Files.getLastModifiedTime(sibling, LinkOption.NOFOLLOW_LINKS);
            if (modifiedTime.toInstant().plus(ABANDONED_AFTER).isBefore(Instant.now())
                    && Files.getOwner(sibling, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(ownDirectory))) {
                new ScratchDirectory(sibling).close();
            }
        } catch (IOException _) {
            // Another member is deleting it.
        }
    }

    @Override
    public void close() throws IOException {
        try (var files = Files.walk(path)) {
            for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }
}
