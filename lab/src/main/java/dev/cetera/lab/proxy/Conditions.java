package dev.cetera.lab.proxy;

/// The conditions of one direction of a link. Immutable.
///
/// @param delayNanos the minimum delay of each chunk
/// @param jitterNanos the maximum additional delay; a connection's chunks stay in order
/// @param bytesPerSecond the rate limit per connection
/// @param snapshotBytes the number of snapshot bytes after which a connection is reset
public record Conditions(LinkState state, long delayNanos, long jitterNanos, long bytesPerSecond, long snapshotBytes) {
    /// A link without faults.
    public static final Conditions HEALTHY = new Conditions(LinkState.OPEN, 0, 0, Long.MAX_VALUE, Long.MAX_VALUE);

    /// A link that withholds all bytes, without signaling an error.
    public static final Conditions SILENT = HEALTHY.with(LinkState.SILENT);

    /// A link that resets existing and new connections.
    public static final Conditions REFUSED = HEALTHY.with(LinkState.REFUSED);

    /// Whether a link forwards bytes.
    public enum LinkState {
        OPEN,
        SILENT,
        REFUSED
    }

    public Conditions {
        if (delayNanos < 0 || jitterNanos < 0 || bytesPerSecond <= 0 || snapshotBytes < 0) {
            throw new IllegalArgumentException("delays must not be negative, the rate must be positive: delay "
                    + delayNanos + ", jitter " + jitterNanos + ", rate " + bytesPerSecond + ", snapshot "
                    + snapshotBytes);
        }
    }

    public Conditions with(LinkState newState) {
        return new Conditions(newState, delayNanos, jitterNanos, bytesPerSecond, snapshotBytes);
    }

    public Conditions withDelay(long newDelayNanos, long newJitterNanos) {
        return new Conditions(state, newDelayNanos, newJitterNanos, bytesPerSecond, snapshotBytes);
    }

    public Conditions withRate(long newBytesPerSecond) {
        return new Conditions(state, delayNanos, jitterNanos, newBytesPerSecond, snapshotBytes);
    }

    public Conditions withSnapshotsAbortedAfter(long bytes) {
        return new Conditions(state, delayNanos, jitterNanos, bytesPerSecond, bytes);
    }
}
