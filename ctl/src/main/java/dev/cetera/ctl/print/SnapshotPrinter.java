package dev.cetera.ctl.print;

import dev.cetera.golang.GoHumanize;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Formats the status of snapshot files.
public final class SnapshotPrinter {
    private SnapshotPrinter() {}

    /// Formats a snapshot's status.
    ///
    /// @param version the storage version; empty if the file has none, and null to leave out the column
    public static Printable status(long hash, long revision, long totalKeys, long totalSize, @Nullable String version) {
        var header = new ArrayList<>(List.of("hash", "revision", "total keys", "total size"));
        var row = new ArrayList<>(List.of(
                Long.toHexString(hash),
                String.valueOf(revision),
                String.valueOf(totalKeys),
                GoHumanize.bytes(totalSize)));
        var json = new JsonPrinter()
                .open()
                .name("hash")
                .raw(hash)
                .name("revision")
                .raw(revision)
                .name("totalKey")
                .raw(totalKeys)
                .name("totalSize")
                .raw(totalSize);
        if (version != null) {
            header.add("version");
            row.add(version);
            json.name("version").text(version);
        }
        var table = new Table(header, List.of(row));
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> {
                    out.field("Hash", hash);
                    out.field("Revision", revision);
                    out.field("Keys", totalKeys);
                    out.field("Size", totalSize);
                    if (version != null) {
                        out.field("Version", version);
                    }
                },
                table,
                json.close()::toString,
                null);
    }

    public static Printable hashKv(long hash, long revision, long compactRevision) {
        var table = new Table(
                List.of("hash", "hash revision", "compact revision"),
                List.of(List.of(String.valueOf(hash), String.valueOf(revision), String.valueOf(compactRevision))));
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> {
                    out.field("Hash", hash);
                    out.field("Hash revision", revision);
                    out.field("Compact revision", compactRevision);
                },
                table,
                () -> "{\"hash\":" + hash + ",\"hashRevision\":" + revision + ",\"compactRevision\":" + compactRevision
                        + "}",
                null);
    }
}
