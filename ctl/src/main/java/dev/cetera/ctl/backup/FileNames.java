package dev.cetera.ctl.backup;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;

/// The file names in a backup directory. They sort by chain, then by revision. Files with other names, except for
/// [markers][Marker] and [auth changes][AuthChange], are never touched.
public final class FileNames {
    static final String SEGMENT_IN_PROGRESS = "backup-segment.part";
    static final String SNAPSHOT_IN_PROGRESS = "backup-snapshot.part";

    /// Captures the chain, the revision and, for snapshots only, the time. Revisions stay below 2^62.
    static final Pattern PATTERN = Pattern.compile("(\\d{8})-([0-3]\\d{18})(?:\\.log|-(\\d{8}T\\d{6}\\.\\d{3}Z)\\.db)");

    public static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private FileNames() {}

    /// Whether the name is that of a segment or snapshot.
    public static boolean matches(String name) {
        return PATTERN.matcher(name).matches();
    }

    static String segment(int chain, long baseRevision) {
        return String.format(Locale.ROOT, "%08d-%019d.log", chain, baseRevision);
    }

    static String snapshot(int chain, long revision, Instant time) {
        return String.format(Locale.ROOT, "%08d-%019d-%s.db", chain, revision, TIME.format(time));
    }
}
