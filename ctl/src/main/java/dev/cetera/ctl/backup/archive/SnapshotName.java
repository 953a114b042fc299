package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.BaseSnapshot;
import dev.cetera.ctl.backup.FileNames;
import dev.cetera.ctl.backup.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// The name of a snapshot object.
///
/// @param fingerprint of the users, roles and recipients, so that a recorder notices a change without reading the
///     object
record SnapshotName(int chain, long revision, Instant time, long fingerprint, boolean encrypted) {
    static final String PREFIX = "snapshot-";

    private static final Pattern PATTERN =
            Pattern.compile("snapshot-(\\d{8})-([0-3]\\d{18})-(\\d{8}T\\d{6}\\.\\d{3}Z)-([0-9a-f]{16})\\.db(\\.age)?");

    static Optional<SnapshotName> parse(String name) {
        var matcher = PATTERN.matcher(name);
        try {
            return matcher.matches()
                    ? Optional.of(new SnapshotName(
                            Integer.parseInt(matcher.group(1)),
                            Long.parseLong(matcher.group(2)),
                            FileNames.TIME.parse(matcher.group(3), Instant::from),
                            HexFormat.fromHexDigitsToLong(matcher.group(4)),
                            matcher.group(5) != null))
                    : Optional.empty();
        } catch (DateTimeParseException _) {
            return Optional.empty();
        }
    }

    /// Lists the snapshots by chain, revision and time.
    static List<SnapshotName> list(ObjectStore store) throws IOException {
        return store.list(PREFIX, "").stream()
                .flatMap(name -> parse(name).stream())
                .toList();
    }

    String text() {
        var name = String.format(
                Locale.ROOT,
                "snapshot-%08d-%019d-%s-%016x.db",
                chain,
                revision,
                FileNames.TIME.format(time),
                fingerprint);
        return encrypted ? name + ".age" : name;
    }

    BaseSnapshot snapshot() {
        return new BaseSnapshot(Path.of(text()), chain, revision, time);
    }
}
