package dev.cetera.node.failover;

import dev.cetera.node.spi.MemberConfig;
import java.util.concurrent.TimeUnit;

/// The durations by which faults are judged, in ticks. Immutable.
///
/// @param tickMillis the length of a tick
/// @param report the interval between health reports
/// @param linkTimeout the silence after which a link counts as down; it spans at least two reports
/// @param cutDelay how much longer a link must be down before the leadership moves, so that the other members notice
///     too if the peer has failed altogether; the sum is at most an election timeout
/// @param walHandover the lag of the leader's WAL at which it hands over, just before raft would make it step down
/// @param election the election timeout, after which a disk operation is overdue
/// @param settle how long a link or disk must keep its state before that is reported or relied on
/// @param handoverPause the time after a handover in which a member starts no other
/// @param hung the request timeout, after which an overdue operation counts as hung; etcd's probes then fail too
/// @param dead the time after which a hung backend fails liveness probes; it exceeds their usual timeouts
record Thresholds(
        int tickMillis,
        int report,
        int linkTimeout,
        int cutDelay,
        int walHandover,
        int election,
        int settle,
        int handoverPause,
        int hung,
        int dead) {
    Thresholds {
        if (2 * report >= linkTimeout
                || linkTimeout + cutDelay > election
                || walHandover >= election
                || election >= hung
                || hung >= dead) {
            throw new IllegalArgumentException("inconsistent thresholds for " + election + " election ticks");
        }
    }

    static Thresholds of(MemberConfig config) {
        int election = config.electionTicks();
        int tickMillis = Math.max(1, config.tickMillis());
        int hung = (int) (TimeUnit.NANOSECONDS.toMillis(config.requestTimeoutNanos()) / tickMillis);
        return new Thresholds(
                tickMillis,
                election / 5,
                election / 2 + 1,
                election * 2 / 5,
                election - 2,
                election,
                5 * election,
                10 * election,
                hung,
                4 * hung);
    }

    /// Returns the time within which the target of a transfer that can wait must acknowledge an entry.
    int promptAcknowledgment() {
        return election / 2;
    }

    /// Returns the duration of a sync above which a read of etcd can time out. Behind a backlog, it waits for
    /// three to five syncs.
    int backloggedSync() {
        return hung / 5;
    }

    /// Returns the duration of a sync above which such a read always times out.
    int overloadedSync() {
        return hung / 3;
    }
}
