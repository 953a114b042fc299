package dev.cetera.ctl.backup.record;

import java.time.Duration;
import java.util.Optional;

/// Decides when a chain needs a snapshot: at its start, after the snapshot interval, and when users or roles have
/// changed. Snapshots for the last reason are rate-limited, so that frequent changes cannot fill the destination. It
/// outlives connections, and is used by one thread at a time.
final class SnapshotSchedule {
    /// The snapshots for auth changes that may follow each other at once.
    static final int BURST = 8;

    /// The sustained number of such snapshots in one snapshot interval.
    static final int PER_INTERVAL = 4;

    private final long intervalMillis;
    private int chain;
    private Optional<Destination.SnapshotInfo> newest = Optional.empty();
    private double allowance = BURST;

    SnapshotSchedule(Duration interval) {
        this.intervalMillis = interval.toMillis();
    }

    /// Whether [#start] was last called for this chain.
    boolean isFor(int number) {
        return chain == number;
    }

    void start(int number, Optional<Destination.SnapshotInfo> existing) {
        chain = number;
        newest = existing;
    }

    /// Returns the time of the newest snapshot; 0 for none.
    long newestMillis() {
        return newest.map(Destination.SnapshotInfo::millis).orElse(0L);
    }

    boolean isDue(long nowMillis, long auth) {
        return isExpired(nowMillis)
                || (auth != AuthFingerprint.UNKNOWN
                        && auth != newest.orElseThrow().auth()
                        && allowance(nowMillis) >= 1);
    }

    void taken(Destination.SnapshotInfo snapshot) {
        allowance = allowance(snapshot.millis()) - (isExpired(snapshot.millis()) ? 0 : 1);
        newest = Optional.of(snapshot);
    }

    private boolean isExpired(long nowMillis) {
        return newest.isEmpty() || Math.abs(nowMillis - newestMillis()) >= intervalMillis;
    }

    private double allowance(long nowMillis) {
        double intervals = (double) Math.abs(nowMillis - newestMillis()) / intervalMillis;
        return Math.min(BURST, allowance + intervals * PER_INTERVAL);
    }
}
