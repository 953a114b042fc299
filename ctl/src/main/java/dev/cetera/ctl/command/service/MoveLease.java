package dev.cetera.ctl.command.service;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.ctl.rpc.Rpc;
import dev.cetera.ctl.rpc.RpcException;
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

    /// The time that must remain when a stop begins.
    private static final Duration STOP_TIME = Duration.ofSeconds(5);

    /// How long failed requests are repeated. Another move may be causing an election.
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /// Returns the same time limit for a stop that goes on without the lease.
    static MoveLease notGranted() {
        return new MoveLease(System.nanoTime() + TTL.toNanos());
    }

    /// Waits for as long as another move holds the lease.
    ///
    /// @throws RpcException if the cluster has an alarm, or keeps failing
    static MoveLease await(Rpc rpc, String endpoint, Duration timeout, Progress progress) throws InterruptedException {
        var request =
                LeaseGrantRequest.newBuilder().setID(ID).setTTL(TTL.toSeconds()).build();
        long lastResponse = System.nanoTime();
        while (true) {
            long sent = System.nanoTime();
            try {
                var _ = rpc.callAt(endpoint, LeaseGrpc.getLeaseGrantMethod(), request, timeout);
                return new MoveLease(sent + TTL.toNanos());
            } catch (RpcException e) {
                if (Refusal.LEASE_EXISTS.text().equals(e.getMessage())) {
                    lastResponse = sent;
                    progress.waiting("the lease of an earlier move has not expired");
                } else if (isAlarm(e) || e.isDenied() || sent - lastResponse > PATIENCE.toNanos()) {
                    throw e;
                }
            }
            Thread.sleep(RETRY_INTERVAL);
        }
    }

    private static boolean isAlarm(RpcException failure) {
        return Refusal.NO_SPACE.text().equals(failure.getMessage())
                || Refusal.CORRUPT.text().equals(failure.getMessage());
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
