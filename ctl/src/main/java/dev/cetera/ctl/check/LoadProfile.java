package dev.cetera.ctl.check;

import java.util.Optional;

/// The load that a check puts on a cluster, in etcdctl's four sizes.
public enum LoadProfile {
    SMALL(150, 10_000, 50),
    MEDIUM(1_000, 100_000, 200),
    LARGE(8_000, 1_000_000, 500),
    EXTRA_LARGE(15_000, 3_000_000, 1_000);

    private final int writesPerSecond;
    private final int keyCount;
    private final int clients;

    LoadProfile(int writesPerSecond, int keyCount, int clients) {
        this.writesPerSecond = writesPerSecond;
        this.keyCount = keyCount;
        this.clients = clients;
    }

    /// Returns the profile for a value of `--load`.
    public static Optional<LoadProfile> named(String name) {
        return switch (name) {
            case "s", "small" -> Optional.of(SMALL);
            case "m", "medium" -> Optional.of(MEDIUM);
            case "l", "large" -> Optional.of(LARGE);
            case "xl", "xLarge" -> Optional.of(EXTRA_LARGE);
            default -> Optional.empty();
        };
    }

    /// Returns the target throughput of `check perf`.
    public int writesPerSecond() {
        return writesPerSecond;
    }

    /// Returns the number of key-value pairs that `check datascale` writes.
    public int keyCount() {
        return keyCount;
    }

    /// Returns the number of concurrent clients.
    public int clients() {
        return clients;
    }
}
