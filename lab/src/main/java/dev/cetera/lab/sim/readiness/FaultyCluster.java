package dev.cetera.lab.sim.readiness;

import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.config.Clustering;
import dev.cetera.config.Retention;
import dev.cetera.config.Settings;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.MemberClock;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.BitFlips;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.network.Network;
import dev.cetera.lab.sim.network.SimPeerClient;
import dev.cetera.lab.sim.reference.LogView;
import dev.cetera.node.Callback;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeLimits;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.rpc.RpcLimits;
import dev.cetera.watch.WatchLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The simulated members of one [FaultState]. Equal states give equal runs. Confined to the simulation thread.
final class FaultyCluster implements Host.Environment, Network.Tap, AutoCloseable {
    private static final long START_TIMEOUT = 30 * EventQueue.SECOND;
    private static final long STEP = 50 * EventQueue.MILLISECOND;

    /// The production limits, except that the load fills the memory for backend changes in about ten seconds.
    private static final SimLimits LIMITS = new SimLimits(
            100_000,
            LogLimits.DEFAULTS.withPendingBytes(60_000),
            true,
            16,
            WatchLimits.DEFAULTS,
            0,
            NodeLimits.DEFAULTS,
            false,
            RpcLimits.DEFAULT_MAX_UNREAD_BYTES,
            0);

    final EventQueue eventQueue = new EventQueue();
    final Trace trace = new Trace(eventQueue, Trace.Reader.NONE);
    private final List<Host> hosts = new ArrayList<>();
    private final FaultState state;
    private final Random random;
    private final Network network;

    /// By the order in which the members are created. Further members have the default.
    private final List<Integer> priorities;

    FaultyCluster(FaultState state) {
        this(state, List.of());
    }

    FaultyCluster(FaultState state, List<Integer> priorities) {
        this.priorities = priorities;
        this.state = state;
        this.random = new Random(new SplittableRandom(state.seed()).nextLong());
        this.network = new Network(eventQueue, trace, new Random(random.nextLong()), this);
        network.setFaultRates(0, 0, 0, 0);
    }

    List<Host> voters() {
        return hosts.subList(0, state.voters());
    }

    List<Host> learners() {
        return hosts.subList(state.voters(), hosts.size());
    }

    /// Returns whether a quorum of the voters agrees on a leader.
    boolean hasLeader() {
        return voters().stream()
                .filter(Host::isLeader)
                .anyMatch(leader -> voters().stream()
                                .filter(host ->
                                        host.isUp() && host.state().status().leader() == leader.memberId())
                                .count()
                        > state.voters() / 2);
    }

    /// Starts all members, without faults.
    void start() throws Exception {
        for (int i = 0; i < state.voters(); i++) {
            addHost(state.voters(), Clustering.Beginning.FOUND).start();
        }
        awaitServing();
        // Members add a learner, and rely on a link, only after five seconds.
        runFor(6 * EventQueue.SECOND);
        hosts.sort(Comparator.comparing(host -> !host.isLeader()));
        for (int i = 0; i < state.learners(); i++) {
            var learner = addHost(hosts.size() + 1, Clustering.Beginning.JOIN);
            var request = MemberAddRequest.newBuilder()
                    .addPeerURLs(Host.peerUrl(learner.name))
                    .setIsLearner(true);
            hosts.getFirst().node().memberAdd(request.build(), Callback.noop());
            runFor(EventQueue.SECOND);
            learner.start();
            awaitServing();
            runFor(EventQueue.SECOND);
        }
    }

    private void awaitServing() throws Exception {
        if (!runUntil(START_TIMEOUT, () -> hosts.stream().allMatch(host -> host.services() != null))) {
            throw violation("the members do not start");
        }
    }

    private Host addHost(int members, Clustering.Beginning beginning) {
        var name = "m" + hosts.size();
        var initialCluster = IntStream.range(0, members)
                .mapToObj(i -> "m" + i + "=" + Host.peerUrl("m" + i))
                .collect(Collectors.joining(","));
        int priority = hosts.size() < priorities.size() ? priorities.get(hosts.size()) : 0;
        var host = new Host(
                name,
                clientUrl -> new MemberConfig(
                        name,
                        Host.DATA,
                        null,
                        List.of(clientUrl),
                        List.of(Host.peerUrl(name)),
                        initialCluster,
                        "simulated",
                        Host.TICK_MILLIS,
                        Host.ELECTION_TICKS,
                        true,
                        LIMITS.snapshotCount(),
                        1,
                        1,
                        0,
                        1_500_000,
                        Clustering.DEFAULTS.withBeginning(beginning).withPreVote(state.hasPreVote()),
                        Retention.ALL,
                        ShrinkPolicy.DEFAULTS,
                        Settings.DEFAULTS
                                .with("initial-cluster-release", state.hasPreVote() ? "latest" : "3.4")
                                .with("leader-priority", String.valueOf(priority))),
                new MemberClock(eventQueue, MemberClock.NOMINAL_RATE + random.nextInt(100)),
                this,
                LogView.Listener.NONE,
                UnaryOperator.identity(),
                LIMITS,
                new BitFlips(),
                eventQueue,
                trace,
                new Random(random.nextLong()));
        hosts.add(host);
        network.assign(Host.peerUrl(name), host);
        return host;
    }

    void injectFaults() {
        for (int i = 0; i < hosts.size(); i++) {
            hosts.get(i).diskConditions.set(state.wal(i), state.backend(i));
        }
        for (var fault : state.faults()) {
            if (fault instanceof FaultState.Link(int from, int to, var condition)) {
                impair(hosts.get(from), hosts.get(to), condition);
                if (condition != FaultState.LinkCondition.CUT_ONE_WAY) {
                    impair(hosts.get(to), hosts.get(from), condition);
                }
            }
        }
    }

    private void impair(Host from, Host to, FaultState.LinkCondition condition) {
        if (condition == FaultState.LinkCondition.SLOW) {
            network.slowDown(from, to, 100 * EventQueue.MILLISECOND);
        } else {
            network.cut(from, to);
        }
    }

    void runFor(long nanos) throws Exception {
        eventQueue.runUntil(eventQueue.now() + nanos);
    }

    /// Returns whether the condition holds within the timeout.
    boolean runUntil(long timeoutNanos, BooleanSupplier condition) throws Exception {
        long end = eventQueue.now() + timeoutNanos;
        while (!condition.getAsBoolean() && eventQueue.now() < end) {
            runFor(STEP);
        }
        return condition.getAsBoolean();
    }

    @Override
    public void close() {
        hosts.forEach(Host::kill);
    }

    @Override
    public RaftTransport transport(Host host) {
        return network.newTransport(host);
    }

    @Override
    public PeerClient peerClient(Host host) {
        return new SimPeerClient(host, network);
    }

    @Override
    public void onKilled(Host host) {
        network.onProcessEnded(host, hosts);
    }

    /// Large enough for a whole run, because the cut of a segment takes several syncs.
    @Override
    public int walSegmentBytes() {
        return 1 << 19;
    }

    @Override
    public AssertionError violation(String message) {
        var members = hosts.stream()
                .map(host -> host + ": "
                        + (host.isUp()
                                ? host.state().status() + " "
                                        + host.state().health().current()
                                : "down"))
                .collect(Collectors.joining("\n"));
        return new AssertionError(message + "\n" + state + "\n" + members + "\n" + trace.tail(150));
    }
}
