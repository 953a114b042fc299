package dev.cetera.ctl.command.service;

import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.ctl.session.CommandException;
import java.time.Duration;

/// The time in which one member of a cluster may be stopped. Immutable.
///
/// All moves request a lease with the same ID, so only one holds it. The holder checks the cluster, and stops its
/// member before the lease expires. The next holder's check then finds that member either unhealthy or back. The
/// lease is never renewed or revoked, so nothing has to be cleaned up after a crash.
///
/// @param expiry the earliest expiry, by [System#nanoTime]
record MoveLease(long expiry) {
    /// `ceteramv` in ASCII. It is positive, because older releases of etcd forget other IDs at a restart.
    static final long ID = 0x6365746572616d76L;

    static final Duration TTL = Duration.ofSeconds(30);

    static final LeaseGrantRequest REQUEST =
            LeaseGrantRequest.newBuilder().setID(ID).setTTL(TTL.toSeconds()).build();

    /// The time that must remain when a stop begins.
    private static final Duration STOP_TIME = Duration.ofSeconds(5);

    private static final Duration NO_LIMIT = Duration.ofDays(365);

    /// Returns the lease whose request was sent at a time, by [System#nanoTime].
    static MoveLease requestedAt(long sent) {
        return new MoveLease(sent + TTL.toNanos());
    }

    /// Returns the time for a stop without the lease, which is left to systemd's pace.
    static MoveLease notGranted() {
        return new MoveLease(System.nanoTime() + NO_LIMIT.toNanos());
    }

    Duration remaining() {
        return Duration.ofNanos(expiry - System.nanoTime());
    }

    /// Fails if the member can no longer be stopped in time.
    void requireTimeToStop() throws CommandException {
        if (remaining().compareTo(STOP_TIME) < 0) {
            throw Move.refusal("the checks have used up the lease of " + TTL.toSeconds() + " s; repeat the command");
        }
    }
}
