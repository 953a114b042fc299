package dev.cetera.lab.sim;

import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.config.Clustering;
import dev.cetera.config.Retention;
import dev.cetera.config.Settings;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.history.History;
import dev.cetera.lab.sim.client.Operators;
import dev.cetera.lab.sim.client.ReadProbes;
import dev.cetera.lab.sim.client.SimEndpoints;
import dev.cetera.lab.sim.client.SlowReaders;
import dev.cetera.lab.sim.client.V2Clients;
import dev.cetera.lab.sim.client.WatchAuthProbes;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.MemberClock;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.event.SimulationFailure;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.BitFlips;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.invariant.FinalChecks;
import dev.cetera.lab.sim.invariant.Invariants;
import dev.cetera.lab.sim.network.Network;
import dev.cetera.lab.sim.network.SimPeerClient;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.lab.workload.Profile;
import dev.cetera.lab.workload.Scheduler;
import dev.cetera.lab.workload.Workload;
import dev.cetera.node.Assessment;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.raft.Message;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Simulates a cluster from one seed. Complete members serve clients under injected faults; then the faults stop, and
/// the cluster must recover within a bounded time. Confined to one thread.
///
/// A [Workload] calls the members through their gRPC services, and [FinalChecks] checks its history at the end.
/// Throughout the run, [Invariants] checks Raft's safety properties, and [ReferenceLog] derives the expected state and
/// responses from the log alone.
public final class ClusterSimulation {
    private static final int TRACE_TAIL_LINES = 150;

    /// How long clients continue after the faults, in one of [#FAULT_FREE_PHASE_ONE_IN] runs. It is nearly as long as
    /// the fault phase, and far more requests complete in it.
    private static final long FAULT_FREE_PHASE = 20 * EventQueue.SECOND;

    private static final int FAULT_FREE_PHASE_ONE_IN = 3;

    private static final int NO_DRIFT_ONE_IN = 4;

    /// One in this many runs has its last compactions in the final seconds of the fault phase.
    private static final int LATE_COMPACTION_ONE_IN = 3;

    /// One in this many runs has v2 API clients.
    private static final int V2_CLIENTS_ONE_IN = 4;

    /// One in this many three-member clusters gets a fourth member, to check that half is not a majority.
    private static final int EVEN_SIZE_ONE_IN = 8;

    /// One in this many clusters of three or more bootstraps without its last initial member.
    private static final int LATE_MEMBER_ONE_IN = 8;

    /// One in this many clusters that support learners gets one before the faults.
    private static final int LEARNER_ONE_IN = 3;

    /// In one in this many clusters, every second member lacks the failover extensions, as etcd does.
    private static final int MIXED_FAILOVER_ONE_IN = 7;

    /// Half of the seeds from this one on give their members random priorities. The mutations use lower seeds.
    static final long FIRST_PRIORITY_SEED = 10_000;

    private static final List<String> LEASE_GATES = List.of(
            "LeaseCheckpoint=false", "LeaseCheckpoint=true", "LeaseCheckpoint=true,LeaseCheckpointPersist=true");

    private final long seed;
    private final int initialMembers;
    private final boolean lastStartsLate;
    private final boolean hasPriorities;
    private final Random random;

    /// Whether all clocks run without drift, so that only the randomized timeout prevents simultaneous campaigns.
    private final boolean noClockDrift;

    /// Whether members reject appends like etcd 3.4 and earlier, with their last index as the hint instead of the
    /// last index that may match the leader's log.
    private final boolean rejectsWithLastIndex;

    private final EventQueue eventQueue = new EventQueue();
    private final Trace trace;
    private final List<Host> hosts = new ArrayList<>();
    private final ReferenceLog referenceLog = new ReferenceLog(new LogListener());
    private final ReleasePlan releasePlan;
    private final BugInjector bugInjector;
    private final Invariants invariants;
    private final Network network;
    private final SimEndpoints simEndpoints;
    private final Workload workload;
    private final ReadProbes readProbes;
    private final SlowReaders slowReaders;
    private final WatchAuthProbes watchAuthProbes;
    private final FaultSchedule faultSchedule;
    private final FinalChecks finalChecks;
    private final SimLimits simLimits;
    private final BitFlips bitFlips = new BitFlips();
    private final Report.Counts counts = new Report.Counts();

    /// The hosts that are members according to the log.
    private final Set<Host> memberHosts = new HashSet<>();

    private int crashes;
    private int confChanges;
    private boolean shuttingDown;

    private ClusterSimulation(long seed, int members, InjectedBug injectedBug, Trace.Reader reader) {
        this.seed = seed;
        this.initialMembers =
                members == 3 && Math.floorMod(seed, EVEN_SIZE_ONE_IN) == EVEN_SIZE_ONE_IN - 1 ? 4 : members;
        this.lastStartsLate = initialMembers > 2 && Math.floorMod(seed, LATE_MEMBER_ONE_IN) == 1;
        this.hasPriorities = hasPriorities(seed);
        this.random = new Random(seed);
        this.trace = new Trace(eventQueue, reader);
        this.releasePlan = new ReleasePlan(seed, hosts, referenceLog, eventQueue, trace);
        this.simLimits = SimLimits.random(childRandom());
        // Do not use the first random number, which is similar for all small seeds.
        this.noClockDrift = random.nextInt(NO_DRIFT_ONE_IN) == 0;
        this.rejectsWithLastIndex = random.nextBoolean();
        this.bugInjector = new BugInjector(injectedBug);
        this.invariants = new Invariants(
                referenceLog,
                eventQueue,
                trace,
                childRandom(),
                Collections.unmodifiableList(hosts),
                new CriticalPoints());
        this.network = new Network(eventQueue, trace, childRandom(), new NetworkTap());
        this.simEndpoints = new SimEndpoints(eventQueue, trace, childRandom());
        this.workload = new Workload(new Clock(), simEndpoints, profile(childRandom()), childRandom());
        this.readProbes = new ReadProbes(eventQueue, trace, childRandom(), hosts);
        this.slowReaders = new SlowReaders(eventQueue, new Random(~seed), hosts, referenceLog);
        this.watchAuthProbes = new WatchAuthProbes(
                eventQueue,
                childRandom(),
                simEndpoints,
                hosts,
                referenceLog,
                simLimits.watchLimits().progressIntervalNanos());
        this.finalChecks = new FinalChecks(
                referenceLog,
                invariants.stateChecks(),
                eventQueue,
                workload,
                simEndpoints,
                hosts,
                simLimits,
                releasePlan.initialRelease());
        this.faultSchedule = new FaultSchedule(
                new FaultTarget(),
                network,
                simEndpoints,
                referenceLog,
                initialMembers,
                eventQueue,
                trace,
                childRandom());
        workload.onSnapshot(finalChecks::checkSnapshot);
        workload.onProgressTimeout(finalChecks::onProgressTimeout);
        simEndpoints.setRootWrapper(workload::asRoot);
    }

    static boolean hasPriorities(long seed) {
        return seed >= FIRST_PRIORITY_SEED && Long.bitCount(seed) % 2 == 0;
    }

    private static Profile profile(Random random) {
        var profile = Profile.randomMix(random);
        var baseProfile = random.nextInt(3) == 0 ? profile : profile.withAdminOperations();
        return random.nextInt(4) == 0 ? baseProfile.withUsers(1 + random.nextInt(3)) : baseProfile;
    }

    private Random childRandom() {
        return new Random(random.nextLong());
    }

    /// Runs one seed.
    ///
    /// @param members the number of initial members, at least 1; some seeds turn 3 into 4
    /// @throws SimulationFailure if a guarantee is violated
    public static Report run(long seed, int members) {
        return run(seed, members, InjectedBug.NONE, Trace.Reader.NONE);
    }

    /// Runs one seed with an injected bug, to test that the checks detect it.
    ///
    /// @param reader receives the full trace
    public static Report run(long seed, int members, InjectedBug injectedBug, Trace.Reader reader) {
        var simulation = new ClusterSimulation(seed, members, injectedBug, reader);
        try {
            return simulation.run();
        } catch (Exception | Error e) {
            throw new SimulationFailure(
                    seed,
                    members,
                    replayReader -> run(seed, members, injectedBug, replayReader),
                    e,
                    simulation.artifacts());
        } finally {
            simulation.hosts.forEach(host -> host.scheduler.finishBackgroundWork());
        }
    }

    private Report run() throws Exception {
        for (int i = 0; i < initialMembers; i++) {
            addHost();
        }
        for (var host : hosts) {
            var names = hosts.stream().map(Host::toString).toList();
            host.configure(config(host.name, initialCluster(names), Clustering.Beginning.FOUND));
            memberHosts.add(host);
            long startDelay = random.nextInt(300) * EventQueue.MILLISECOND;
            if (!lastStartsLate || host != hosts.getLast()) {
                eventQueue.schedule(startDelay, host::start);
            }
        }
        if (lastStartsLate) {
            startLastMemberLate();
        }
        workload.start();
        readProbes.start();
        slowReaders.start();
        watchAuthProbes.start();
        if (random.nextBoolean()) {
            eventQueue.runUntil(eventQueue.now() + 5 * EventQueue.SECOND);
        }
        if (Feature.LEARNERS.in(releasePlan.initialRelease()) && random.nextInt(LEARNER_ONE_IN) == 0) {
            // The strict reconfiguration check needs steady connections.
            eventQueue.runUntil(Math.max(eventQueue.now(), 6 * EventQueue.SECOND));
            faultSchedule.membershipChanges().addLearner();
        }
        faultSchedule.start();
        faultSchedule.disarmCorruptAlarms();
        if (releasePlan.mayHaveLearners()) {
            faultSchedule.membershipChanges().promoteLearners();
        }
        long end = eventQueue.now() + (10 + random.nextInt(30)) * EventQueue.SECOND;
        if (random.nextInt(LATE_COMPACTION_ONE_IN) == 0) {
            compactInBurst(end - (2 + random.nextInt(7)) * EventQueue.SECOND);
        }
        V2Clients v2Clients = null;
        if (random.nextInt(V2_CLIENTS_ONE_IN) == 0 && Feature.V2_API.in(releasePlan.initialRelease())) {
            v2Clients = new V2Clients(eventQueue, trace, childRandom(), hosts);
            v2Clients.sendUntil(end);
        }
        releasePlan.schedule(end, v2Clients != null, random);
        eventQueue.runUntil(end);
        trace.add("the faults end");
        faultSchedule.stop();
        slowReaders.stop();
        releasePlan.finish(finalChecks);
        finalChecks.await(this::describeUnreadyMember);
        // The quiescent scenarios take time too, so a run has either them or the calm phase.
        int finalPhase = random.nextInt(FAULT_FREE_PHASE_ONE_IN);
        finalChecks.runUntilQuiescent(finalPhase == 0 ? FAULT_FREE_PHASE : 0);
        finalChecks.members().forEach(network::checkAddresses);
        if (v2Clients != null) {
            v2Clients.finish();
        }
        if (hasPriorities) {
            // The other scenarios expect the leader to stay where they have put it.
            new PriorityScenario(finalChecks, eventQueue).run();
            counts.add("checks", "preferred leaders", 1);
        } else if (finalPhase == 1) {
            watchAuthProbes.openIdleWatches();
            new QuiescentScenarios(finalChecks, network, new Operators(simEndpoints, eventQueue, trace), eventQueue)
                    .run();
        }
        finalChecks.checkAll();
        if (finalPhase == 2 && !hasPriorities) {
            new LockScenario(finalChecks, simEndpoints, referenceLog, eventQueue).run();
            new SlowApplyScenario(finalChecks, network, eventQueue).run();
        }
        finalChecks.checkCorruptionIsDetected();
        readProbes.stop();
        watchAuthProbes.stop();
        shuttingDown = true;
        for (var host : finalChecks.members()) {
            network.closeTransport(host);
            host.engine().close();
            host.indexChecks().checkClosed();
        }
        return report();
    }

    /// Starts the last initial member only after another one serves. The others form a majority and must not wait
    /// for it.
    private void startLastMemberLate() throws Exception {
        faultSchedule.suspend();
        var last = hosts.getLast();
        finalChecks.await(() -> hosts.stream().anyMatch(host -> host.services() != null)
                ? null
                : "no member serves before " + last + " starts");
        eventQueue.schedule(0, last::start);
    }

    /// Runs all compactions within one second and slows them on some members, so that no later compaction hides an
    /// unfinished one.
    private void compactInBurst(long startNanos) {
        workload.setCompactionWeight(0);
        eventQueue.scheduleAt(startNanos, () -> workload.setCompactionWeight(20));
        eventQueue.scheduleAt(startNanos + EventQueue.SECOND, () -> workload.setCompactionWeight(0));
        for (var host : hosts) {
            if (random.nextBoolean()) {
                host.scheduler.slowDownCompactions();
            }
        }
    }

    private Report report() {
        workload.outcomeCounts().rows().forEach((kind, row) -> counts.add("requests", kind.name(), row.succeeded()));
        var total = workload.outcomeCounts().total();
        counts.add("outcomes", "answered", total.succeeded())
                .add("outcomes", "refused", total.rejected())
                .add("outcomes", "unknown", total.unknown())
                .add("outcomes", "broken calls", simEndpoints.brokenCalls());
        faultSchedule.faultCounts().forEach((kind, count) -> counts.add("faults", kind.name(), count));
        bitFlips.outcomes().forEach((outcome, count) -> counts.add("rot", outcome.name(), count));
        network.transferEvents().forEach((event, count) -> counts.add("transfers", event, count));
        counts.add("events", "crashes", crashes)
                .add("events", "elections", invariants.elections())
                .add("events", "early applies", invariants.earlyApplies())
                .add("events", "snapshots", network.snapshotCount())
                .add("events", "members changed", confChanges - initialMembers)
                .add("events", "promotions", referenceLog.promotions())
                .add("events", "lease checkpoints", referenceLog.checkpoints())
                .add("events", "reads probed", readProbes.successCount())
                .add("events", "slow lists", slowReaders.completedCount())
                .add("events", "leases ended", referenceLog.leasesRevoked());
        counts.add(
                "events",
                "lock waits",
                hosts.stream().mapToInt(host -> host.scheduler.lockWaits()).sum());
        hosts.forEach(host -> host.events().forEach((event, count) -> counts.add("events", event, count)));
        releasePlan.count(counts);
        finalChecks.addCountsTo(counts);
        return counts.report(trace.hash());
    }

    /// Returns a member that still assesses itself as not ready, or null.
    private @Nullable String describeUnreadyMember() {
        return hosts.stream()
                .filter(host -> host.isUp() && referenceLog.members().contains(host.memberId()))
                .filter(host -> !host.state().health().current().probes().equals(Assessment.HEALTHY.probes()))
                .map(host -> host + " is not ready: " + host.state().health().current())
                .findFirst()
                .orElse(null);
    }

    /// Collects the evidence of a failure.
    private SimulationFailure.Artifacts artifacts() {
        var disks = new TreeMap<String, FakeDisk>();
        hosts.forEach(host -> disks.put(host.name, host.disk()));
        return new SimulationFailure.Artifacts(trace.tail(TRACE_TAIL_LINES), history(), disks, trace.hash());
    }

    private History history() {
        return workload.history(false, hosts.size());
    }

    // Hosts

    private Host addHost() {
        var name = "m" + (hosts.size() + 1);
        int drift = noClockDrift ? 0 : random.nextInt(10_000) - 5_000;
        var clock = new MemberClock(eventQueue, MemberClock.NOMINAL_RATE + drift);
        var host = new Host(
                name,
                config(name, initialCluster(List.of(name)), Clustering.Beginning.FOUND),
                clock,
                new ClusterEnvironment(),
                invariants,
                bugInjector::injectInto,
                simLimits,
                bitFlips,
                eventQueue,
                trace,
                childRandom());
        hosts.add(host);
        network.add(host);
        simEndpoints.add(host);
        return host;
    }

    private static String initialCluster(List<String> names) {
        return names.stream().map(name -> name + "=" + Host.peerUrl(name)).collect(Collectors.joining(","));
    }

    /// Returns a function from the client URL to the member's configuration.
    private Function<String, MemberConfig> config(
            String name, String initialCluster, Clustering.Beginning clusterState) {
        return clientUrl -> new MemberConfig(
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
                simLimits.snapshotCount(),
                1,
                1,
                simLimits.quotaBytes(),
                1_500_000,
                Clustering.DEFAULTS
                        .withBeginning(clusterState)
                        .withPreVote(simLimits.preVote())
                        .withChecks(false, simLimits.corruptionCheckNanos()),
                Retention.ALL,
                SimLimits.SHRINK_POLICY,
                Settings.DEFAULTS
                        .with(
                                "initial-cluster-release",
                                releasePlan.initialRelease().shortText())
                        .with("auto-upgrade-release", releasePlan.autoUpgrade())
                        .with("leader-priority", String.valueOf(priority(name)))
                        .with("feature-gates", featureGates(name)));
    }

    /// Returns one of a few values, so that some members share the highest.
    private int priority(String name) {
        return hasPriorities ? new SplittableRandom(31 * seed + name.hashCode()).nextInt(-1, 3) : 0;
    }

    /// Members differ in their gates, so that leaders meet checkpoints that they would not have proposed or stored.
    private String featureGates(String name) {
        boolean isMixed = Math.floorMod(seed, MIXED_FAILOVER_ONE_IN) == 3;
        // The gate may change at a restart, as a member's program may.
        boolean lacksFailover = isMixed && (name.hashCode() + eventQueue.now() / EventQueue.SECOND) % 2 == 0;
        return "FastFailover=" + !lacksFailover + ","
                + LEASE_GATES.get(Math.floorMod(seed / Releases.ALL.size() + name.hashCode(), LEASE_GATES.size()));
    }

    /// Starts a host after a delay. One that is not an initial member is configured to join the current membership.
    private void startLater(Host host) {
        eventQueue.schedule((200 + random.nextInt(3_000)) * EventQueue.MILLISECOND, () -> {
            if (shuttingDown || host.isPermanentlyStopped()) {
                return;
            }
            if (hosts.indexOf(host) >= initialMembers) {
                host.configure(config(host.name, currentInitialCluster(), Clustering.Beginning.JOIN));
            }
            host.start();
        });
    }

    /// Returns the membership in the log as an `initial-cluster` value, with all peer URLs.
    private String currentInitialCluster() {
        var entries = new ArrayList<String>();
        for (var urls : referenceLog.peerUrls()) {
            var host = network.hostAt(urls.getFirst());
            urls.forEach(url -> entries.add(host + "=" + url));
        }
        return String.join(",", entries);
    }

    private final class ClusterEnvironment implements Host.Environment {
        @Override
        public RaftTransport transport(Host host) {
            return network.newTransport(host);
        }

        @Override
        public PeerClient peerClient(Host host) {
            return new SimPeerClient(host, network);
        }

        @Override
        public void onStep(Host host) throws IOException {
            try {
                invariants.inspect(host);
                readProbes.inspect(host);
                watchAuthProbes.inspect(host);
                finalChecks.inspect(host);
                referenceLog.onApplied(host.state().appliedIndex());
            } catch (MalformedException e) {
                throw ReferenceLog.violation(host + " has a damaged log: " + e);
            }
        }

        @Override
        public boolean isKnownToPeers(Host initialMember) {
            boolean known = false;
            for (var other : hosts.subList(0, initialMembers)) {
                var peer = network.hostAt(Host.peerUrl(other.name));
                if (peer != null && network.canCall(initialMember, peer)) {
                    var member = peer.state().membership().member(initialMember.memberId());
                    if (member == null || member.clientUrls().isEmpty()) {
                        return false;
                    }
                    known = true;
                }
            }
            return known && hosts.indexOf(initialMember) < initialMembers;
        }

        @Override
        public void onServing(Host host) {
            finalChecks.onDisruption();
        }

        @Override
        public void onStopped(Host host) {
            simEndpoints.channelTo(host).onMemberStopped();
            if (!host.isPermanentlyStopped()) {
                crashes++;
                startLater(host);
            }
        }

        @Override
        public void onKilled(Host host) {
            network.onProcessEnded(host, hosts);
        }

        @Override
        public void onLost(Host host) {
            faultSchedule.membershipChanges().replace(host);
        }

        @Override
        public void countIndexEvent(String event) {
            counts.add("index", event, 1);
        }

        @Override
        public AssertionError violation(String message) {
            return ReferenceLog.violation(message);
        }
    }

    private final class CriticalPoints implements Invariants.CriticalPoints {
        @Override
        public void onElected(Host leader) {
            finalChecks.onDisruption();
            faultSchedule.onElected(leader);
        }

        @Override
        public void onConfChangeSent(Host leader) {
            faultSchedule.onConfChangeSent(leader);
        }

        @Override
        public void onCampaign(Host candidate) {
            faultSchedule.onCampaign(candidate);
        }
    }

    private final class Clock implements Scheduler {
        @Override
        public long now() {
            return eventQueue.now();
        }

        @Override
        public void schedule(long delayNanos, Runnable action) {
            eventQueue.schedule(delayNanos, action::run);
        }
    }

    private final class FaultTarget implements FaultSchedule.FaultTarget {
        @Override
        public List<Host> hosts() {
            return hosts;
        }

        @Override
        public Host newHost() {
            return addHost();
        }

        @Override
        public boolean mayHave(Feature feature) {
            return releasePlan.mayHave(feature);
        }

        @Override
        public boolean isMember(Host host) {
            return memberHosts.contains(host);
        }
    }

    private final class NetworkTap implements Network.Tap {
        @Override
        public Message onSend(Host from, Message message) {
            try {
                invariants.onSent(from, message);
            } catch (MalformedException | IOException e) {
                throw ReferenceLog.violation(from + " has a damaged log: " + e);
            }
            return bugInjector.rewriteOutgoing(
                    rejectsWithLastIndex && from.isUp() ? withLastIndexHint(from, message) : message);
        }

        private static Message withLastIndexHint(Host from, Message message) {
            return message instanceof Message.AppendRejected rejection
                    ? new Message.AppendRejected(
                            rejection.to(),
                            rejection.from(),
                            rejection.term(),
                            rejection.index(),
                            from.state().status().lastIndex(),
                            0)
                    : message;
        }

        @Override
        public List<Message> forgedReplies(Message message) {
            var replies = bugInjector.forgedReplies(message);
            replies.forEach(invariants::onReceived);
            return replies;
        }

        @Override
        public void onReceive(Message message) {
            invariants.onReceived(message);
        }

        @Override
        public void beforeSnapshotInstall(Host to) {
            finalChecks.onDisruption();
            faultSchedule.beforeSnapshotInstall(to);
        }
    }

    private final class LogListener implements ReferenceLog.Listener {
        @Override
        public void onMemberAdded(String peerUrl) {
            confChanges++;
            var host = network.hostAt(peerUrl);
            if (host != null && memberHosts.add(host)) {
                startLater(host);
            }
        }

        @Override
        public void onMemberUpdated(String from, List<String> to) {
            var host = network.hostAt(from);
            if (host != null) {
                network.move(host, to);
            }
        }

        @Override
        public void onMemberRemoved(long id) {
            confChanges++;
            hosts.stream().filter(Host::isLeader).findFirst().ifPresent(leader -> publishAfterRemoval(leader, id));
        }

        /// Publishes attributes for a removed member. A real publish request can also be committed after a
        /// concurrent removal.
        private void publishAfterRemoval(Host leader, long removed) {
            leader.schedule(leader.incarnation(), 0, () -> {
                trace.add(leader.name, "receives a publish request for a removed member");
                var attributes = new Member.Attributes("late", List.of("http://late:1"));
                V2Clients.forwardTo(leader, Members.publish(1 + random.nextLong(1L << 60), removed, attributes));
            });
        }

        @Override
        public void onLeaseEnded(long id) {
            workload.recordLeaseEnd(id);
        }
    }
}
