package dev.cetera.client.leasing;

import java.time.Duration;

/// Options for a [Leasing] cache.
///
/// @param ttl how long other writers wait for the keys of a dead process; at least one second
/// @param mostKeys the maximum number of owned keys, at least 1; the least recently read keys are released first
public record LeasingOption(Duration ttl, int mostKeys) {
    /// A TTL of one minute and at most 10,000 keys.
    public static final LeasingOption DEFAULTS = new LeasingOption(Duration.ofSeconds(60), 10_000);

    public LeasingOption {
        if (ttl.compareTo(Duration.ofSeconds(1)) < 0) {
            throw new IllegalArgumentException("ttl must be at least 1 second: " + ttl);
        }
        if (mostKeys < 1) {
            throw new IllegalArgumentException("mostKeys must be at least 1: " + mostKeys);
        }
    }

    /// Returns a copy with the given lease TTL.
    public LeasingOption withTtl(Duration newTtl) {
        return new LeasingOption(newTtl, mostKeys);
    }

    /// Returns a copy with the given maximum number of owned keys.
    public LeasingOption withMostKeys(int maxKeys) {
        return new LeasingOption(ttl, maxKeys);
    }
}
