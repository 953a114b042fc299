package dev.cetera.ctl.doctor;

import dev.cetera.api.etcdserverpb.Member;
import java.util.List;

/// Finds two clusters that have the same ID, as after a recovery during a partition. Stateless.
public final class SplitClusterCheck {
    private SplitClusterCheck() {}

    /// Reports at most one finding.
    ///
    /// @param states those of all responding endpoints, also of members that another one does not list
    static void run(List<MemberState> states, Findings findings) {
        for (var state : states) {
            for (var other : states) {
                if (state.status() != null
                        && other.status() != null
                        && state.status().getHeader().getClusterId()
                                == other.status().getHeader().getClusterId()
                        && state.id() == other.id()
                        && areTwoProcesses(state.id(), state.members(), other.members())) {
                    findings.add(
                            Severity.UNSAFE,
                            Check.SPLIT_CLUSTER,
                            Findings.CLUSTER,
                            describeTwoProcesses(state.id(), state.endpoint(), other.endpoint()),
                            "# Save a snapshot of each, and stop all. Then restore one snapshot on every host, with its"
                                    + " --name, its --initial-advertise-peer-urls and the whole --initial-cluster.");
                    return;
                }
                if (excludes(state, other) && excludes(other, state)) {
                    report(
                            "two clusters have the same ID, and both may accept writes: " + state.endpoint() + " and "
                                    + other.endpoint() + " have leaders, and do not list each other",
                            findings);
                    return;
                }
            }
        }
        states.stream()
                .filter(state -> state.metrics().value("cetera_split_peers").orElse(0) > 0)
                .findFirst()
                .ifPresent(state -> findings.add(
                        Severity.UNSAFE,
                        Check.SPLIT_CLUSTER,
                        Findings.CLUSTER,
                        "a recovery, restore or bootstrap has split the member at " + state.endpoint()
                                + " from a peer that has run since, so each may hold writes that the other lacks; its log names that peer",
                        "# Keep the members of one cluster off, and save their writes: see \"Two clusters\" in docs/operations.md.\n"
                                + "# This report ends ten minutes after their last call."));
    }

    /// Returns whether two endpoints that respond with one cluster ID and member ID are different processes, and
    /// not two addresses of one: each has published another name or client URL for that member.
    public static boolean areTwoProcesses(long id, List<Member> list, List<Member> otherList) {
        return list.stream()
                .filter(member -> member.getID() == id)
                .anyMatch(member -> otherList.stream()
                        .anyMatch(other -> other.getID() == id
                                && !(other.getName().equals(member.getName())
                                        && other.getClientURLsList().equals(member.getClientURLsList()))));
    }

    public static String describeTwoProcesses(long id, String endpoint, String otherEndpoint) {
        return endpoint + " and " + otherEndpoint + " are two processes with the member ID " + Long.toHexString(id)
                + ", so each is a cluster of its own, as after restores without --initial-cluster";
    }

    private static boolean excludes(MemberState state, MemberState other) {
        return state.status() != null
                && other.status() != null
                && state.status().getHeader().getClusterId()
                        == other.status().getHeader().getClusterId()
                && !state.hasNoLeader()
                && state.status().getLeader() != other.status().getLeader()
                && !state.members().isEmpty()
                && state.members().stream().noneMatch(member -> member.getID() == other.id());
    }

    private static void report(String message, Findings findings) {
        findings.add(
                Severity.UNSAFE,
                Check.SPLIT_CLUSTER,
                Findings.CLUSTER,
                message,
                "# Save a snapshot of each. Stop all members of one cluster, and move their data directories aside.\n"
                        + "# Only then replace them in the other:\nceteractl member remove NAME\n"
                        + Remedies.ADD_TEMPLATE);
    }
}
