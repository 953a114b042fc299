package dev.cetera.ctl.backup.record;

import java.time.Duration;
import java.util.Optional;

/// Decides when a chain needs a snapshot: at its start, after the snapshot interval, when the auth status has changed,
/// and when users or roles have changed. Only snapshots for the last reason are rate-limited, so that frequent changes
/// cannot fill the destination. It outlives connections, and is used by one thread at a time.
final class SnapshotSchedule {
    /// The snapshots for auth changes that may follow each other at once.
    static final int AUTH_SNAPSHOT_BURST = 8;

    /// The sustained number of such snapshots in one snapshot interval.
    static final int AUTH_SNAPSHOT_RATE = 4;

    private final long intervalMillis;
    private int chain;
    private Optional<Destination.SnapshotInfo> newest = Optional.empty();
    private double tokens = AUTH_SNAPSHOT_BURST;

    SnapshotSchedule(Duration interval) {
        this.intervalMillis = interval.toMillis();
    }

    /// Whether [#start] was last called for this chain.
    boolean isFor(int chainNumber) {
        return chain == chainNumber;
    }

    void start(int chainNumber, Optional<Destination.SnapshotInfo> existing) {
        chain = chainNumber;
        newest = existing;
    }

    /// Returns the time of the newest snapshot; 0 for none.
    long newestMillis() {
        return newest.map(Destination.SnapshotInfo::timeMillis).orElse(0L);
    }

    boolean isDue(long nowMillis, long authFingerprint) {
        return isExpired(nowMillis)
                || (authFingerprint != AuthFingerprint.UNKNOWN
                        && authFingerprint != newest.orElseThrow().authFingerprint()
                        && (tokensAt(nowMillis) >= 1 || mayLackStatusOf(authFingerprint)));
    }

    private boolean mayLackStatusOf(long authFingerprint) {
        long stored = newest.orElseThrow().authFingerprint();
        return stored == AuthFingerprint.UNKNOWN
                || AuthFingerprint.isEnabled(stored) != AuthFingerprint.isEnabled(authFingerprint);
    }

    void recordSnapshot(Destination.SnapshotInfo snapshot) {
        tokens = Math.max(0, tokensAt(snapshot.timeMillis()) - (isExpired(snapshot.timeMillis()) ? 0 : 1));
        newest = Optional.of(snapshot);
    }

    private boolean isExpired(long nowMillis) {
        return newest.isEmpty() || Math.abs(nowMillis - newestMillis()) >= intervalMillis;
    }

    private double tokensAt(long nowMillis) {
        double intervals = (double) Math.abs(nowMillis - newestMillis()) / intervalMillis;
        return Math.min(AUTH_SNAPSHOT_BURST, tokens + intervals * AUTH_SNAPSHOT_RATE);
    }
}
