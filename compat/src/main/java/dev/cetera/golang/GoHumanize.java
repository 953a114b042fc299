package dev.cetera.golang;

import java.math.BigDecimal;
import java.math.RoundingMode;

/// Formats sizes as the `go-humanize` library does in etcd's log lines and etcdctl's output. Stateless.
public final class GoHumanize {
    private static final String[] SIZES = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

    private GoHumanize() {}

    /// Formats a size like `humanize.Bytes`, in powers of 1000: `20 kB`, `2.1 MB`.
    public static String bytes(long bytes) {
        if (bytes < 10) {
            return bytes + " B";
        }
        int power = (int) Math.floor(Math.log((double) bytes) / Math.log(1000));
        double value = Math.floor((double) bytes / Math.pow(1000, power) * 10 + 0.5) / 10;
        var number = value < 10
                ? BigDecimal.valueOf(value).setScale(1, RoundingMode.HALF_EVEN)
                : BigDecimal.valueOf(value).setScale(0, RoundingMode.HALF_EVEN);
        return number.toPlainString() + " " + SIZES[power];
    }
}
