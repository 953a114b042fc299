package dev.cetera.lab.sim.readiness;

import com.google.protobuf.ByteString;
import dev.cetera.api.ceterapb.ClusterStatusRequest;
import dev.cetera.api.ceterapb.ClusterStatusResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.http.Request;
import dev.cetera.http.ops.OpsRoutes;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.Node;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;

/// Checks the promise of readiness in one [FaultState], 20 seconds after its faults have begun:
///
/// - If all voters pass `/readyz`, or one reports a failure tolerance above 0, then any voter can be killed, and a
///   write at each other ready voter completes within the request timeout.
/// - If a voter has completed all its recent writes, at least one voter is ready.
/// - With faults that etcd's probes accept and that do no harm, all are ready, and the tolerance is the full one.
///
/// It also checks `/health`, on which supervisors restart, against [EtcdHealth]:
///
/// - Stopping all voters that fail it ends no writes that etcd would have kept.
/// - It passes wherever etcd's does. With a single fault that etcd's reports, it fails at some voter.
///
/// Where etcd would keep its leader, failover must do no harm:
///
/// - The cluster is never without a leader for longer than an ordinary election takes. Without PreVote, that needs a
///   prompt WAL at the leader: a member that it does not reach has voted for itself, so the leader's vote decides.
/// - If etcd would commit, some voter completes all its recent writes.
///
/// Each kill gets a run of its own. Confined to one thread.
public final class ReadinessSimulation {
    private static final long SETTLE_TIME = 20 * EventQueue.SECOND;
    private static final long REQUEST_TIMEOUT = 7 * EventQueue.SECOND;

    /// Two election timeouts.
    private static final long ELECTION_TIME = 2 * EventQueue.SECOND;

    /// The timeout of kubeadm's probes.
    private static final long PROBE_TIMEOUT = 15 * EventQueue.SECOND;

    /// The failures in a row after which Kubernetes restarts a container by default.
    private static final int FAILURE_THRESHOLD = 3;

    private static final Metrics METRICS = new Metrics(Metrics.Detail.BASIC);
    private static final PutRequest PUT = PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setValue(ByteString.copyFrom(new byte[1000]))
            .build();

    private final FaultState state;
    private final FaultyCluster cluster;
    private final EtcdHealth etcd;

    /// The writes since the middle of the settle time.
    private final Map<Host, List<Future<Boolean>>> recentWrites = new HashMap<>();

    private ReadinessSimulation(FaultState state, FaultyCluster cluster) {
        this.state = state;
        this.cluster = cluster;
        this.etcd = new EtcdHealth(state);
    }

    /// Checks a state.
    ///
    /// @return whether the members promised that any one can stop, and that was tested
    /// @throws AssertionError if a rule is violated
    public static boolean check(FaultState state) throws Exception {
        // Of three voters, one that fails `/health` leaves no promise, so the first run is the supervised one.
        int supervisedRuns = state.voters() > 3 ? 1 : 0;
        for (int victim = 0; victim < state.voters() + supervisedRuns; victim++) {
            try (var cluster = new FaultyCluster(state)) {
                if (!new ReadinessSimulation(state, cluster).run(victim)) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean run(int victim) throws Exception {
        cluster.start();
        cluster.injectFaults();
        if (state.load() != FaultState.Load.IDLE) {
            writePeriodically(0);
        }
        settle(SETTLE_TIME / 2);
        recentWrites.clear();
        settle(SETTLE_TIME / 2);
        var ready = passing(cluster.voters(), PROBE_TIMEOUT, node -> probe(node, "/readyz"));
        int tolerance = highestTolerance();
        var observed = "the voters " + ready + " are ready, and the tolerance is " + tolerance;
        boolean areAllReady = ready.size() == state.voters();
        if (state.isHarmless() && (!areAllReady || tolerance != state.voters() / 2)) {
            throw cluster.violation("the faults are harmless, but only " + observed);
        }
        if (ready.isEmpty() && commitsSteadily()) {
            throw cluster.violation("the cluster commits, but no voter is ready");
        }
        boolean isPromised = (areAllReady || tolerance > 0) && !state.hasUnobservableDisk();
        if (!isPromised || victim == state.voters()) {
            supervise();
            return isPromised;
        }
        var stopped = cluster.voters().get(victim);
        stopped.kill();
        var others = ready.stream().filter(host -> host != stopped).toList();
        var writing = passing(others, REQUEST_TIMEOUT, ReadinessSimulation::put);
        if (!writing.equals(others)) {
            throw cluster.violation(observed + ", but without " + stopped + " writes complete only at " + writing);
        }
        return true;
    }

    private void settle(long nanos) throws Exception {
        boolean needsLeader = etcd.keepsLeader() && (state.hasPreVote() || EtcdHealth.isPrompt(state.wal(0)));
        long end = cluster.eventQueue.now() + nanos;
        while (cluster.eventQueue.now() < end) {
            if (cluster.runUntil(end - cluster.eventQueue.now(), () -> needsLeader && !cluster.hasLeader())
                    && !cluster.runUntil(ELECTION_TIME, cluster::hasLeader)) {
                throw cluster.violation("the cluster stays without a leader, and etcd would keep its own");
            }
        }
    }

    private void supervise() throws Exception {
        var voters = cluster.voters();
        var healthy = new ArrayList<>(passing(voters, PROBE_TIMEOUT, node -> probe(node, "/health")));
        if (etcd.reportsSingleFault() && healthy.equals(voters)) {
            throw cluster.violation("all voters pass /health, and those of etcd would not");
        }
        for (int failures = 1; failures < FAILURE_THRESHOLD && etcd.keepsWrites(); failures++) {
            var failing =
                    voters.stream().filter(host -> !healthy.contains(host)).toList();
            healthy.addAll(passing(failing, PROBE_TIMEOUT, node -> probe(node, "/health")));
        }
        boolean restartsSome = etcd.keepsWrites() && healthy.size() < voters.size();
        boolean commits = (restartsSome || etcd.commitsUnderFirstLeader()) && commitsSteadily();
        if (etcd.commitsUnderFirstLeader() && !commits) {
            throw cluster.violation("no voter completes its writes, and etcd would commit under its first leader");
        }
        if (restartsSome && commits) {
            voters.stream()
                    .filter(host -> host.isUp() && !healthy.contains(host))
                    .forEach(Host::kill);
            if (passing(healthy, REQUEST_TIMEOUT, ReadinessSimulation::put).isEmpty()) {
                throw cluster.violation("only " + healthy + " pass /health, and a restart of the others stops writes");
            }
        }
        if (!etcd.healthyVoters().stream().map(voters::get).allMatch(healthy::contains)) {
            throw cluster.violation("only " + healthy + " pass /health, fewer than of etcd");
        }
    }

    private boolean commitsSteadily() throws Exception {
        cluster.voters().forEach(this::write);
        var byHost = recentWrites.values().stream().map(List::copyOf).toList();
        cluster.runFor(REQUEST_TIMEOUT);
        return byHost.stream()
                .anyMatch(writes -> writes.stream().allMatch(write -> write.state() == Future.State.SUCCESS));
    }

    private void write(Host host) {
        recentWrites.computeIfAbsent(host, _ -> new ArrayList<>()).add(call(host, ReadinessSimulation::put));
    }

    private void writePeriodically(int count) {
        write(cluster.voters().get(count % state.voters()));
        long intervalMillis = state.load() == FaultState.Load.SPARSE ? 5_000 : 200;
        cluster.eventQueue.schedule(intervalMillis * EventQueue.MILLISECOND, () -> writePeriodically(count + 1));
    }

    private int highestTolerance() throws Exception {
        var statuses = callAll(
                cluster.voters(),
                REQUEST_TIMEOUT,
                node -> CompletableFutures.<ClusterStatusResponse>of(
                        callback -> node.clusterStatus(ClusterStatusRequest.getDefaultInstance(), callback)));
        return statuses.values().stream()
                .mapToInt(ClusterStatusResponse::getFailureTolerance)
                .max()
                .orElse(0);
    }

    private List<Host> passing(List<Host> hosts, long timeoutNanos, Function<Node, CompletableFuture<Boolean>> request)
            throws Exception {
        var results = callAll(hosts, timeoutNanos, request);
        return hosts.stream().filter(host -> results.getOrDefault(host, false)).toList();
    }

    /// Returns the responses that arrive within the timeout.
    private <T> Map<Host, T> callAll(List<Host> hosts, long timeoutNanos, Function<Node, CompletableFuture<T>> request)
            throws Exception {
        var results = new HashMap<Host, T>();
        var calls = hosts.stream()
                .filter(Host::isUp)
                .map(host -> call(host, request).thenAccept(result -> results.put(host, result)))
                .toList();
        var _ = cluster.runUntil(timeoutNanos, () -> calls.stream().allMatch(Future::isDone));
        return Map.copyOf(results);
    }

    private static <T> CompletableFuture<T> call(Host host, Function<Node, CompletableFuture<T>> request) {
        var node = new CompletableFuture<Node>();
        host.schedule(host.incarnation(), 0, () -> node.complete(host.node()));
        return node.thenCompose(request);
    }

    private static CompletableFuture<Boolean> probe(Node node, String path) {
        var request = new Request("GET", path, "", EmptyHttpHeaders.INSTANCE, ByteString.EMPTY);
        var passes = new CompletableFuture<Boolean>();
        OpsRoutes.forMetricsPort(node, METRICS, () -> true)
                .serve(request, response -> passes.complete(response.status() == 200));
        return passes;
    }

    private static CompletableFuture<Boolean> put(Node node) {
        return CompletableFutures.<PutResponse>of(callback -> node.put(PUT, callback))
                .thenApply(_ -> true);
    }
}
