package dev.cetera.lease;

/// How a new leader spreads the ends of many leases, which it lets begin afresh all at once. Immutable.
///
/// @param spreadFrom      so many leases; with fewer than are revoked in a second there is no pile to avoid
/// @param endingPerSecond it lets end within one second at most
public record LeaseLimits(int spreadFrom, int endingPerSecond) {
    /// Three quarters of what a leader revokes in a second, so that leases which end anyhow are not held up behind a
    /// pile.
    public static final LeaseLimits DEFAULTS = new LeaseLimits(1000, 750);

    public LeaseLimits {
        if (endingPerSecond < 1) {
            throw new IllegalArgumentException("lease limits would prevent all expiry");
        }
    }
}
