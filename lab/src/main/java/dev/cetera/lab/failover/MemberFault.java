package dev.cetera.lab.failover;

import java.util.EnumSet;
import java.util.List;

/// A fault that starts at one member, the victim.
public enum MemberFault {
    LEADER_KILLED,
    /// The leader is silent, and the client has only the other endpoints.
    LEADER_HOST_LOST,
    /// The leader gets SIGTERM.
    LEADER_STOPPED,
    /// A follower and the leader cannot reach each other.
    FOLLOWER_LINK_CUT,
    FOLLOWER_ISOLATED,
    LEADER_ISOLATED,
    FOLLOWER_DISK_HUNG,
    LEADER_DISK_HUNG,
    /// Each sync takes 400 ms.
    FOLLOWER_DISK_SLOW,
    LEADER_DISK_SLOW,
    /// Syncs of the backend hang, and those of the WAL do not.
    LEADER_BACKEND_HUNG,
    /// A follower's links have a round trip of 400 ms, and carry 100 KB/s for each connection.
    FOLLOWER_LINK_SLOW,
    /// The leader gets SIGSTOP.
    LEADER_PAUSED,
    /// No member reaches another.
    QUORUM_LOST,
    /// The leader gets SIGTERM. Once it is back, each other member is restarted in turn.
    ROLLING_RESTART,
    /// Each sync of the followers takes 1.15 s, which is more than the election timeout, and the leader is killed.
    LEADER_KILLED_ON_SLOW_DISKS;

    /// The faults of the [Scenarios]. The last has none: most calls then time out on both sides.
    static final List<MemberFault> OF_SCENARIOS = List.copyOf(EnumSet.range(LEADER_KILLED, ROLLING_RESTART));

    boolean needsPeer() {
        return !hitsLeader() || this == LEADER_HOST_LOST || this == LEADER_ISOLATED;
    }

    boolean isGracefulStop() {
        return this == LEADER_STOPPED || this == ROLLING_RESTART;
    }

    boolean hitsLeader() {
        return name().startsWith("LEADER") || this == ROLLING_RESTART;
    }

    @Override
    public String toString() {
        return Labels.of(this);
    }
}
