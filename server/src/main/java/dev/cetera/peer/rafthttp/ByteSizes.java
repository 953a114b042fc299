package dev.cetera.peer.rafthttp;

import java.util.Locale;

/// Sizes as etcd's log lines show them.
final class ByteSizes {
    private static final String[] UNITS = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

    private ByteSizes() {}

    /// `512 B`, `9.0 kB`, `766 kB`
    static String bytes(long bytes) {
        if (bytes < 10) {
            return bytes + " B";
        }
        int unit = 0;
        double scale = 1;
        while (bytes / scale >= 1000) {
            scale *= 1000;
            unit++;
        }
        double value = Math.floor(bytes / scale * 10 + 0.5) / 10;
        return String.format(Locale.ROOT, value < 10 ? "%.1f %s" : "%.0f %s", value, UNITS[unit]);
    }
}
