package dev.cetera.lab.sim.autopilot;

import dev.cetera.config.Clustering;
import dev.cetera.config.Retention;
import dev.cetera.config.Settings;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.node.spi.MemberConfig;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The part of a command line that differs between the members of an [AutopilotSimulation]. Immutable.
///
/// @param initialCluster the peer URL of each name
/// @param existing whether `--initial-cluster-state` is `existing`
/// @param forceNewCluster whether it has `--force-new-cluster`
record AutopilotFlags(
        String name,
        String peerUrl,
        String token,
        Map<String, String> initialCluster,
        boolean existing,
        List<String> join,
        boolean forceNewCluster) {
    static final String DEFAULT_TOKEN = "etcd-cluster";

    AutopilotFlags {
        initialCluster = Map.copyOf(initialCluster);
        join = List.copyOf(join);
    }

    static AutopilotFlags initial(String name, String token, Map<String, String> initialCluster) {
        return new AutopilotFlags(
                name, initialCluster.getOrDefault(name, ""), token, initialCluster, false, List.of(), false);
    }

    static AutopilotFlags joining(String name, String peerUrl, String token, List<String> join) {
        return new AutopilotFlags(name, peerUrl, token, Map.of(name, peerUrl), true, join, false);
    }

    static String format(Map<String, String> initialCluster) {
        return new TreeMap<>(initialCluster)
                .entrySet().stream()
                        .map(member -> member.getKey() + "=" + member.getValue())
                        .collect(Collectors.joining(","));
    }

    /// Returns a copy with the settings that `member add` prints.
    AutopilotFlags afterMemberAdd(Map<String, String> members) {
        return new AutopilotFlags(name, peerUrl, token, members, true, List.of(), forceNewCluster);
    }

    AutopilotFlags withForceNewCluster(boolean enabled) {
        return new AutopilotFlags(name, peerUrl, token, initialCluster, existing, join, enabled);
    }

    /// Returns a copy for a member at `url` that finds its cluster at `contacts`.
    AutopilotFlags movedTo(String url, List<String> contacts) {
        return joining(name, url, token, contacts).withForceNewCluster(forceNewCluster);
    }

    /// Returns the peer URLs of the other members that it names.
    List<String> contacts() {
        return Stream.concat(initialCluster.values().stream(), join.stream())
                .filter(url -> !url.equals(peerUrl))
                .sorted()
                .toList();
    }

    MemberConfig config(String clientUrl, Settings commonSettings, SimLimits limits, long quotaBytes) {
        return new MemberConfig(
                name,
                Host.DATA,
                null,
                List.of(clientUrl),
                List.of(peerUrl),
                format(initialCluster),
                token,
                Host.TICK_MILLIS,
                Host.ELECTION_TICKS,
                true,
                limits.snapshotCount(),
                1,
                1,
                quotaBytes,
                1_500_000,
                Clustering.DEFAULTS
                        .withBeginning(existing ? Clustering.Beginning.JOIN : Clustering.Beginning.FOUND)
                        .withRestart(forceNewCluster ? Clustering.Restart.ALONE : Clustering.Restart.AS_MEMBER)
                        .withPreVote(limits.preVote()),
                Retention.ALL,
                SimLimits.SHRINK_POLICY,
                join.isEmpty() ? commonSettings : commonSettings.with("join", String.join(",", join)));
    }
}
