package dev.cetera.console;

import java.util.List;

/// The cluster as one of its Cetera members sees it.
///
/// @param failureTolerance how many more voters can fail before the quorum is lost
/// @param activities what autopilot is doing or waiting for

public record ClusterStatus(boolean hasQuorum, int failureTolerance, List<Member> members, List<String> activities) {
    /// A member.
    ///
    /// @param role `LEADER`, `FOLLOWER` or `LEARNER`
    /// @param health `HEALTHY`, `STARTING`, `LAGGING`, `UNREACHABLE` or `DIVERGED`
    /// @param lag the number of committed entries that it has not applied, or -1 if that is unknown
    /// @param program `cetera`, `etcd` or `unknown`
    /// @param commit the commit of a Cetera member or `unknown`; empty for etcd
    /// @param leaderPriority its `--leader-priority`, or 0 if it reports none
    /// @param priorityObstacle why it does not lead although its priority prefers it; otherwise empty
    /// @param faults each completes the sentence "The member is ..."
    /// @param cas the IDs of the cluster CAs that it trusts, first the one that it uses
    public record Member(
            String id,
            String name,
            String role,
            String health,
            long lag,
            boolean autopilot,
            String program,
            String commit,
            int leaderPriority,
            String priorityObstacle,
            List<String> faults,
            List<String> cas) {}
}
