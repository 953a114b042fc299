package dev.cetera.ctl.print;

import dev.cetera.golang.GoHumanize;
import java.util.List;

/// Formats the status of snapshot files.
public final class SnapshotPrinter {
    private SnapshotPrinter() {}

    public static Printable status(long hash, long revision, long totalKeys, long totalSize) {
        var table = new Table(
                List.of("hash", "revision", "total keys", "total size"),
                List.of(List.of(
                        Long.toHexString(hash),
                        String.valueOf(revision),
                        String.valueOf(totalKeys),
                        GoHumanize.bytes(totalSize))));
        return new Printable(
                out -> table.simple().forEach(out::line),
                out -> {
                    out.field("Hash", hash);
                    out.field("Revision", revision);
                    out.field("Keys", totalKeys);
                    out.field("Size", totalSize);
                },
                table,
                () -> "{\"hash\":" + hash + ",\"revision\":" + revision + ",\"totalKey\":" + totalKeys
                        + ",\"totalSize\":" + totalSize + "}",
                null);
    }
}
