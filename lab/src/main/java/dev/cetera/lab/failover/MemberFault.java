package dev.cetera.lab.failover;

import java.util.Locale;

/// A fault of one of three members.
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
    LEADER_DISK_SLOW;

    boolean hitsLeader() {
        return name().startsWith("LEADER");
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
