package dev.cetera.ctl.backup.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.ctl.backup.store.ObjectStore;
import dev.cetera.ctl.snapshot.SnapshotFile;
import java.util.HexFormat;

/// The start of the names of a store's [Spool] directories. Immutable.
///
/// @param location a digest of the store's location, and of whether the log is encrypted
/// @param endpoint a dot and a digest of the store's endpoint; empty if it has none
record SpoolName(String location, String endpoint) {
    static SpoolName of(ObjectStore store, boolean encrypted) {
        return new SpoolName(
                digest(store.location() + " " + encrypted),
                store.endpoint().isEmpty() ? "" : "." + digest(store.endpoint()));
    }

    private static String digest(String text) {
        return HexFormat.of().formatHex(SnapshotFile.sha256().digest(text.getBytes(UTF_8)), 0, Long.BYTES);
    }

    String directory(int number) {
        return prefix() + number;
    }

    /// Whether a directory is a spool for the same location, but not for this endpoint.
    boolean isOfOtherEndpoint(String directory) {
        return directory.startsWith(location) && !directory.startsWith(prefix());
    }

    private String prefix() {
        return location + endpoint + "-";
    }
}
