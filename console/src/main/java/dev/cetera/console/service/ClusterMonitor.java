package dev.cetera.console.service;

import dev.cetera.client.Client;
import dev.cetera.client.Cluster;
import dev.cetera.client.Maintenance;
import dev.cetera.console.service.ConsoleException.Problem;
import dev.cetera.console.service.Members.ProbedMember;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/// Samples the members' status, alarms and metrics, and keeps the recent samples for the charts. It samples only when
/// it is called. Not thread-safe; see [Cached].
public final class ClusterMonitor {
    private final Client client;
    private final Members members;
    private final MetricsClient metrics;
    private final Duration timeout;
    private final ChartHistory history = new ChartHistory();
    private long previouslyReachable;

    /// A member's role in raft.
    public enum Role {
        LEADER,
        FOLLOWER,
        LEARNER
    }

    /// The status of a reachable member.
    ///
    /// @param program `cetera`, `etcd` or `unknown`
    /// @param lag the highest commit index of any member minus this member's applied index
    /// @param quota the backend quota in bytes; 0 if unknown
    public record Status(
            String version,
            String program,
            boolean hasLeader,
            long revision,
            long raftTerm,
            long lag,
            long dbSize,
            long dbSizeInUse,
            long quota) {}

    /// A member, with either its status or the failure of the status request.
    public record Member(
            String id,
            String name,
            String endpoint,
            Role role,
            @Nullable Status status,
            @Nullable Problem problem) {}

    /// An active alarm.
    public record Alarm(String member, Maintenance.AlarmKind kind) {}

    /// One member's metrics at one time, with durations in seconds.
    ///
    /// @param roundTrip the duration of the console's own status request
    public record Reading(
            @Nullable Double requests,
            @Nullable Double latency,
            @Nullable Double fsync,
            double leaderChanges,
            double roundTrip) {}

    /// The readings of all members at one time, by member ID. A point without readings is a gap.
    public record Point(long millis, Map<String, Reading> readings) {}

    /// The state of the cluster.
    ///
    /// @param alarms null if they cannot be read, which needs a quorum
    /// @param hasLatency whether any member exports request durations
    public record Overview(
            List<Member> members, @Nullable List<Alarm> alarms, List<Point> points, boolean hasLatency) {}

    public ClusterMonitor(Client client, Members members, MetricsClient metrics, Duration timeout) {
        this.client = client;
        this.members = members;
        this.metrics = metrics;
        this.timeout = timeout;
    }

    /// Takes a sample.
    public Overview sample() {
        long startMillis = System.currentTimeMillis();
        var alarms = client.maintenance().within(timeout).async().alarms();
        var locatedMembers = members.probeAll();
        var samples = fetchMetrics(locatedMembers);
        var roundTrips = new HashMap<String, Double>();
        locatedMembers.forEach(
                member -> roundTrips.put(id(member), member.probe().seconds()));
        long commitIndex = locatedMembers.stream()
                .map(locatedMember -> locatedMember.probe().status())
                .filter(Objects::nonNull)
                .mapToLong(Maintenance.StatusResponse::raftIndex)
                .max()
                .orElse(0);
        long reachable = locatedMembers.stream()
                .filter(locatedMember -> locatedMember.probe().status() != null)
                .count();
        // The loss of a member can block the alarms until their timeout, and is reported without waiting for them.
        var activeAlarms = reachable < previouslyReachable && !alarms.isDone() ? null : resultOrNull(alarms);
        previouslyReachable = reachable;
        history.add(startMillis, System.currentTimeMillis(), samples, roundTrips);
        return new Overview(
                locatedMembers.stream()
                        .map(locatedMember -> member(locatedMember, commitIndex, samples.get(id(locatedMember))))
                        .toList(),
                activeAlarms == null
                        ? null
                        : activeAlarms.alarms().stream()
                                .map(alarm -> new Alarm(Long.toHexString(alarm.memberId()), alarm.kind()))
                                .toList(),
                history.points(),
                samples.values().stream().anyMatch(MetricsSample::hasLatency));
    }

    private Map<String, MetricsSample> fetchMetrics(List<ProbedMember> locatedMembers) {
        var futures = new HashMap<String, CompletableFuture<MetricsSample>>();
        for (var locatedMember : locatedMembers) {
            if (locatedMember.probe().status() != null) {
                futures.put(
                        id(locatedMember), metrics.fetch(locatedMember.probe().endpoint(), timeout));
            }
        }
        var samples = new HashMap<String, MetricsSample>();
        futures.forEach((id, future) -> {
            var sample = resultOrNull(future);
            if (sample != null) {
                samples.put(id, sample);
            }
        });
        return samples;
    }

    private static Member member(ProbedMember locatedMember, long commitIndex, @Nullable MetricsSample sample) {
        var member = locatedMember.member();
        var role = member.role() == Cluster.Role.LEARNER
                ? Role.LEARNER
                : Members.isLeader(locatedMember) ? Role.LEADER : Role.FOLLOWER;
        var probe = locatedMember.probe();
        var status = probe.status() == null ? null : status(probe.status(), commitIndex, sample);
        return new Member(id(locatedMember), member.name(), probe.endpoint(), role, status, probe.problem());
    }

    private static Status status(Maintenance.StatusResponse status, long commitIndex, @Nullable MetricsSample sample) {
        // Older releases report neither the applied index nor the quota.
        long appliedIndex = status.raftAppliedIndex() > 0 ? status.raftAppliedIndex() : status.raftIndex();
        long quota = status.dbSizeQuota() > 0 || sample == null ? status.dbSizeQuota() : sample.quota();
        return new Status(
                status.version(),
                sample == null ? MetricsSample.UNKNOWN_PROGRAM : sample.program(),
                status.leader() != 0,
                status.header().revision(),
                status.raftTerm(),
                Math.max(0, commitIndex - appliedIndex),
                status.dbSize(),
                status.dbSizeInUse(),
                quota);
    }

    private static String id(ProbedMember locatedMember) {
        return Long.toHexString(locatedMember.member().id());
    }

    private static <T> @Nullable T resultOrNull(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            return null;
        }
    }
}
