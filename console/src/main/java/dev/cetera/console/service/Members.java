package dev.cetera.console.service;

import dev.cetera.client.Client;
import dev.cetera.client.Cluster;
import dev.cetera.client.ConnectionException;
import dev.cetera.client.DeadlineException;
import dev.cetera.client.EtcdException;
import dev.cetera.client.Maintenance;
import dev.cetera.client.Maintenance.StatusResponse;
import dev.cetera.client.call.ConnectFailures;
import dev.cetera.console.service.ConsoleException.Problem;
import dev.cetera.console.service.ConsoleException.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Locates the members of a cluster, and runs the maintenance calls that target a single member.
///
/// A member is called through a configured endpoint where possible, because its advertised URL may be unreachable from
/// this host. The page identifies members only by ID, so it cannot make the console connect to an arbitrary address.
/// Thread-safe.
public final class Members {
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration DEFRAGMENT_TIMEOUT = Duration.ofMinutes(10);

    /// The deadline of the first status request. A request waits for a connection until its deadline, even if the
    /// member refuses connections.
    private static final Duration FIRST_TIMEOUT = Duration.ofMillis(250);

    private final Client client;
    private final Duration timeout;

    /// The outcome of a status request: either `status` or `problem`.
    record Probe(
            String endpoint,
            @Nullable StatusResponse status,
            @Nullable Problem problem,
            double seconds) {}

    /// A member and its latest probe.
    record ProbedMember(Cluster.Member member, Probe probe) {}

    /// Creates the service.
    ///
    /// @param timeout the deadline of a member's status request
    public Members(Client client, Duration timeout) {
        this.client = client;
        this.timeout = timeout;
    }

    /// Probes all members in parallel, and returns them in the order of their names.
    List<ProbedMember> probeAll() {
        var endpointProbes = client.endpoints().stream().map(this::probe).toList();
        var members = client.cluster().within(timeout).listSerializable().members();
        var byId = new HashMap<Long, Probe>();
        var byEndpoint = new HashMap<String, Probe>();
        for (var probe : endpointProbes.stream().map(CompletableFuture::join).toList()) {
            byEndpoint.put(probe.endpoint(), probe);
            if (probe.status() != null) {
                byId.put(probe.status().header().memberId(), probe);
            }
        }
        var futures = new ArrayList<CompletableFuture<ProbedMember>>();
        for (var member : members) {
            var url = member.clientUrls().isEmpty() ? "" : member.clientUrls().getFirst();
            var existing = byId.getOrDefault(member.id(), byEndpoint.get(url));
            var probe = existing == null ? probe(url) : CompletableFuture.completedFuture(existing);
            futures.add(probe.thenApply(result -> new ProbedMember(member, checkMemberId(member, result))));
        }
        return futures.stream()
                .map(CompletableFuture::join)
                .sorted(Comparator.comparing(probed -> probed.member().name()))
                .toList();
    }

    /// Fails a probe that reached a different member. Members often advertise the same URL, such as localhost.
    private static Probe checkMemberId(Cluster.Member member, Probe probe) {
        return probe.status() == null || probe.status().header().memberId() == member.id()
                ? probe
                : failedProbe(probe.endpoint(), "another member responds at the advertised URL");
    }

    private CompletableFuture<Probe> probe(String endpoint) {
        if (endpoint.isEmpty()) {
            return CompletableFuture.completedFuture(failedProbe(endpoint, "the member has not started"));
        }
        try {
            return requestStatus(endpoint, FIRST_TIMEOUT)
                    .exceptionallyCompose(failure -> isSlow(unwrap(failure))
                            ? requestStatus(endpoint, timeout)
                            : CompletableFuture.failedFuture(failure))
                    .exceptionally(failure -> new Probe(endpoint, null, problem(failure), 0));
        } catch (IllegalArgumentException | EtcdException e) {
            return CompletableFuture.completedFuture(failedProbe(endpoint, String.valueOf(e.getMessage())));
        }
    }

    private CompletableFuture<Probe> requestStatus(String endpoint, Duration deadline) {
        long start = System.nanoTime();
        return client.maintenance()
                .within(deadline)
                .async()
                .status(endpoint)
                .thenApply(status -> new Probe(endpoint, status, null, (System.nanoTime() - start) / 1e9));
    }

    /// Returns whether a request timed out on an open connection, or on one whose attempt has not failed.
    private static boolean isSlow(Throwable failure) {
        return failure instanceof DeadlineException
                && (!(failure.getCause() instanceof ConnectionException unconnected)
                        || unconnected.text().endsWith(ConnectFailures.NO_RESPONSE));
    }

    private static Probe failedProbe(String endpoint, String message) {
        return new Probe(endpoint, null, new Problem(Reason.UNAVAILABLE, message), 0);
    }

    static Problem problem(Throwable failure) {
        return ConsoleException.problem(unwrap(failure));
    }

    private static Throwable unwrap(Throwable failure) {
        var cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    static boolean isLeader(ProbedMember probed) {
        var status = probed.probe().status();
        return status != null && status.leader() == probed.member().id();
    }

    /// Transfers leadership to a member.
    public void moveLeader(long memberId) {
        var _ = client.maintenance()
                .within(CHANGE_TIMEOUT)
                .moveLeader(endpoint(Members::isLeader, "the leader"), memberId);
    }

    /// Defragments a member's backend.
    public void defragment(long memberId) {
        var endpoint = endpoint(probed -> probed.member().id() == memberId, "member " + Long.toHexString(memberId));
        var _ = client.maintenance().within(DEFRAGMENT_TIMEOUT).defragment(endpoint);
    }

    /// Disarms one alarm of a member.
    public void disarm(long memberId, Maintenance.AlarmKind kind) {
        if (kind == Maintenance.AlarmKind.NONE) {
            throw new ConsoleException(Reason.BAD_REQUEST, "the kind of alarm must be NO_SPACE or CORRUPT");
        }
        var _ = client.maintenance().within(CHANGE_TIMEOUT).disarm(new Maintenance.Alarm(memberId, kind));
    }

    private String endpoint(Predicate<ProbedMember> filter, String description) {
        return probeAll().stream()
                .filter(probed -> probed.probe().status() != null && filter.test(probed))
                .map(probed -> probed.probe().endpoint())
                .findFirst()
                .orElseThrow(() -> new ConsoleException(Reason.UNAVAILABLE, "cannot reach " + description));
    }
}
