package dev.cetera.ctl.doctor;

import dev.cetera.api.etcdserverpb.Member;
import dev.cetera.ctl.doctor.ClusterClient.Probe;
import dev.cetera.ctl.session.CommandException;
import dev.cetera.ctl.session.ExitCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/// Finds the members of a cluster from the given endpoints, and reports those that cannot be reached. A member is
/// identified by the ID in its responses, so a given endpoint can replace an advertised URL that does not work from
/// this host. Confined to one thread.
record MemberDiscovery(ClusterClient client, Findings findings) {
    /// The discovered members.
    ///
    /// @param listed the member list of the most advanced given endpoint; empty if none returned one
    record Members(List<Member> listed, List<MemberState> reachable) {}

    Members discover() throws CommandException, InterruptedException {
        var endpointProbes = ClusterClient.inParallel(
                client.target().endpoints().stream().distinct().toList(), client::probe);
        var source = states(endpointProbes).stream()
                .filter(state -> !state.members().isEmpty())
                .max(Comparator.comparingLong(MemberState::appliedIndex))
                .orElse(null);
        if (source == null) {
            return withoutMemberList(endpointProbes);
        }
        if (!client.loginFailure().isEmpty()) {
            findings.addNotChecked(
                    Findings.CLUSTER, "logging in failed, so no credentials were sent: " + client.loginFailure(), "");
        }
        var advertisedUrls = source.members().stream()
                .flatMap(member -> member.getClientURLsList().stream())
                .distinct()
                .filter(url -> !isProbed(url, endpointProbes, source.members()))
                .toList();
        var probes = new ArrayList<>(ClusterClient.inParallel(advertisedUrls, client::probe));
        probes.addAll(endpointProbes);
        SplitClusterCheck.run(states(probes), findings);
        for (var state : states(endpointProbes)) {
            if (!isSameCluster(source, state)) {
                findings.add(
                        Severity.UNSAFE,
                        Check.CLUSTER_ID_MISMATCH,
                        Findings.CLUSTER,
                        state.endpoint() + " and " + source.endpoint() + " belong to different clusters",
                        "ceteractl endpoint status -w json  # compare cluster_id, and correct --endpoints or replace the member");
            }
        }
        var reachable = new ArrayList<MemberState>();
        for (var member : source.members()) {
            states(probes).stream()
                    .filter(state -> isSameCluster(source, state) && isMember(state, member))
                    .findFirst()
                    .ifPresentOrElse(
                            state -> reachable.add(state.withIdentity(member.getID(), name(member))),
                            () -> reportMissing(member, probes));
        }
        reachable.forEach(this::reportUnreadableState);
        source.members()
                .forEach(member -> findings.describeMember(member.getID(), member.getName(), member.getPeerURLsList()));
        reportDeadEndpoints(endpointProbes, source.members(), reachable);
        return new Members(source.members(), reachable);
    }

    /// Reports the given endpoints that do not respond, except those of members that are already reported as
    /// unreachable.
    private void reportDeadEndpoints(List<Probe> endpointProbes, List<Member> members, List<MemberState> reachable) {
        var reportedUrls = members.stream()
                .filter(member -> reachable.stream().noneMatch(state -> state.id() == member.getID()))
                .flatMap(member -> member.getClientURLsList().stream())
                .map(MemberDiscovery::withoutScheme)
                .toList();
        for (var probe : endpointProbes) {
            if (probe.state() == null && !reportedUrls.contains(withoutScheme(probe.endpoint()))) {
                findings.add(
                        Severity.WARNING,
                        Check.ENDPOINT_UNREACHABLE,
                        Findings.CLUSTER,
                        probe.failure(),
                        "# Correct the endpoints of the clients that use it. The members' URLs are shown by:\nceteractl member list --consistency=s");
            }
        }
    }

    private static String withoutScheme(String url) {
        return url.replaceFirst("^[a-z]+://", "");
    }

    /// Whether a URL was given, or belongs to a member that responded at a given endpoint. In the second case the URL
    /// may not be routable from this host, and waiting for it would gain nothing.
    private static boolean isProbed(String url, List<Probe> endpointProbes, List<Member> members) {
        return endpointProbes.stream().anyMatch(probe -> probe.endpoint().equals(url))
                || members.stream()
                        .filter(member -> member.getClientURLsList().contains(url))
                        .allMatch(member -> states(endpointProbes).stream().anyMatch(state -> isMember(state, member)));
    }

    private static List<MemberState> states(List<Probe> probes) {
        return probes.stream().map(Probe::state).filter(Objects::nonNull).toList();
    }

    private static boolean isMember(MemberState state, Member member) {
        return state.id() == 0 ? member.getClientURLsList().contains(state.endpoint()) : state.id() == member.getID();
    }

    private static boolean isSameCluster(MemberState state, MemberState other) {
        return state.status() == null
                || other.status() == null
                || state.status().getHeader().getClusterId()
                        == other.status().getHeader().getClusterId();
    }

    static String name(Member member) {
        return member.getName().isEmpty() ? Long.toHexString(member.getID()) : member.getName();
    }

    /// Handles the case that no endpoint returned a member list. Authentication fails without a quorum, but the
    /// metrics still show the cause.
    private Members withoutMemberList(List<Probe> endpointProbes) throws CommandException {
        var states = states(endpointProbes);
        if (states.isEmpty()) {
            throw new CommandException(
                    ExitCode.BAD_CONNECTION,
                    "no endpoint responds; use --data-dir to examine stopped members ("
                            + endpointProbes.stream().map(Probe::failure).collect(Collectors.joining("; ")) + ")");
        }
        if (states.stream().allMatch(MemberState::hasNoLeader)) {
            AvailabilityChecks.reportNoQuorum("no endpoint has a leader or returns the member list", findings);
            return new Members(List.of(), List.of());
        }
        throw new CommandException(
                ExitCode.BAD_CONNECTION,
                client.loginFailure().isEmpty()
                        ? "no endpoint returns the member list; it needs a voting member, and --user if authentication is enabled"
                        : "cannot log in: " + client.loginFailure());
    }

    private void reportMissing(Member member, List<Probe> probes) {
        if (member.getClientURLsCount() == 0 && member.getName().isEmpty()) {
            reportNotStarted(member.getID(), member.getPeerURLsList(), findings);
            return;
        }
        var causes = probes.stream()
                .filter(probe -> member.getClientURLsList().contains(probe.endpoint()))
                .map(probe -> probe.state() == null ? probe.failure() : probe.endpoint() + ": another member responds")
                .collect(Collectors.joining("; "));
        reportUnreachable(
                member.getID(), name(member), causes.isEmpty() ? "it advertises no client URL" : causes, findings);
    }

    static void reportNotStarted(long id, List<String> peerUrls, Findings findings) {
        findings.add(
                findings.unsafeWithTarget(),
                Check.MEMBER_NOT_STARTED,
                Long.toHexString(id),
                "was added with the peer URLs " + String.join(",", peerUrls) + " but has never started",
                Remedies.remove(id) + "  # or start it");
    }

    static void reportUnreachable(long id, String name, String cause, Findings findings) {
        findings.add(
                findings.unsafeWithTarget(),
                Check.MEMBER_UNREACHABLE,
                name,
                cause,
                "# Start it, or add its address to --endpoints. If it is lost for good:\n" + Remedies.remove(id));
    }

    private void reportUnreadableState(MemberState member) {
        if (member.status() == null) {
            findings.addDenied(member.name(), "this user may not read its status; its metrics were used instead");
        }
        if (member.metrics().samples().isEmpty()) {
            findings.addNotChecked(
                    member.name(),
                    "disk latency and auth revision: " + member.endpoint() + " does not serve /metrics",
                    "");
        }
    }
}
