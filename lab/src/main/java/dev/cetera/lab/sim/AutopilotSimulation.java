package dev.cetera.lab.sim;

import dev.cetera.cluster.Member;
import dev.cetera.config.Clustering;
import dev.cetera.config.Settings;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.history.History;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Simulates members with `--autopilot` from one seed. They bootstrap, join and replace each other while
/// [AutopilotFaults] destroys disks. [AutopilotInvariants] and [AutopilotClients] check safety throughout. When the
/// faults end, every host must become a serving voter without an operator, unless a majority may have lost its data.
/// Confined to one thread.
public final class AutopilotSimulation {
    private static final int SHOWN_LINES = 150;
    private static final long RECOVERY_LIMIT = 120 * EventQueue.SECOND;

    /// How long a cluster that may have lost its quorum is still observed.
    private static final long AFTERMATH = 20 * EventQueue.SECOND;

    private final Random random;
    private final Version release;
    private final int initialMembers;
    private final EventQueue eventQueue = new EventQueue();
    private final Trace trace;
    private final SimLimits simLimits;
    private final long quotaBytes;
    private final Report.Counts counts = new Report.Counts();
    private final AutopilotInvariants invariants = new AutopilotInvariants();
    private final Network network;
    private final List<Host> hosts = new ArrayList<>();
    private final List<AutopilotProcess> processes = new ArrayList<>();
    private final AutopilotClients clients;
    private final AutopilotFaults faults;

    /// The member list of the latest step of a leader.
    private List<Member> members = List.of();

    private AutopilotSimulation(long seed, int initialMembers, Trace.Reader reader) {
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.release = Releases.ALL.get(Math.floorMod(seed, Releases.ALL.size()));
        this.initialMembers = initialMembers;
        this.trace = new Trace(eventQueue, reader);
        this.simLimits = SimLimits.any(child());
        this.quotaBytes = random.nextInt(3) == 0 ? 400 << 10 : 0;
        this.network = new Network(eventQueue, trace, child(), invariants);
        this.clients = new AutopilotClients(eventQueue, hosts, child());
        this.faults = new AutopilotFaults(processes, initialMembers, invariants, network, eventQueue, child(), counts);
    }

    /// Runs one seed.
    ///
    /// @param members the number of initial members; up to two more join
    /// @throws SimulationFailure if a guarantee is violated
    public static Report run(long seed, int members) {
        return run(seed, members, Trace.Reader.NOBODY);
    }

    private static Report run(long seed, int members, Trace.Reader reader) {
        var simulation = new AutopilotSimulation(seed, members, reader);
        try {
            return simulation.run();
        } catch (Exception | Error failed) {
            throw new SimulationFailure(seed, members, all -> run(seed, members, all), failed, simulation.artifacts());
        } finally {
            simulation.hosts.forEach(Host::finishLongWork);
        }
    }

    private Report run() throws Exception {
        int joiners = random.nextInt(3);
        for (int i = 0; i < initialMembers + joiners; i++) {
            var process = addProcess();
            eventQueue.in(random.nextInt(i < initialMembers ? 1_000 : 15_000) * EventQueue.MILLISECOND, process::start);
        }
        clients.begin();
        faults.begin();
        eventQueue.runUntil((20 + random.nextInt(40)) * EventQueue.SECOND);
        trace.add("the faults end");
        faults.end();
        if (faults.quorumMayBeLost()) {
            eventQueue.runUntil(eventQueue.now() + AFTERMATH);
        } else {
            awaitRecovery();
        }
        return counts.add("autopilot", faults.quorumMayBeLost() ? "quorum at risk" : "recovered", 1)
                .add("autopilot", "writes", clients.acknowledged())
                .report(trace.hash());
    }

    private void awaitRecovery() throws Exception {
        long ended = eventQueue.now();
        while (!hosts.stream().allMatch(this::isComplete) || !clients.servedSince(ended)) {
            ReferenceLog.check(
                    eventQueue.now() - ended < RECOVERY_LIMIT,
                    () -> "autopilot does not repair the cluster: "
                            + hosts.stream().map(AutopilotSimulation::describe).toList());
            eventQueue.runUntil(eventQueue.now() + EventQueue.SECOND);
        }
        var verified = clients.readAll();
        eventQueue.runUntil(eventQueue.now() + 3 * EventQueue.SECOND);
        ReferenceLog.check(verified.getAsBoolean(), () -> "the repaired cluster does not serve every read");
    }

    /// Returns whether the host runs, and sees exactly one voter for each host.
    private boolean isComplete(Host host) {
        return host.isUp()
                && host.engine().membership().members().stream()
                        .map(member -> member.learner() ? 0 : member.id())
                        .sorted()
                        .toList()
                        .equals(hosts.stream().map(Host::memberId).sorted().toList());
    }

    private static String describe(Host host) {
        return host.isUp()
                ? host + " " + Long.toHexString(host.memberId()) + " sees "
                        + host.engine().membership().members()
                : host + (host.isRunning() ? " waits to join" : " is down");
    }

    private Random child() {
        return new Random(random.nextLong());
    }

    private SimulationFailure.Artifacts artifacts() {
        var disks = new TreeMap<String, FakeDisk>();
        hosts.forEach(host -> disks.put(host.name, host.disk()));
        var noHistory = new History(List.of(), List.of(), false, hosts.size());
        return new SimulationFailure.Artifacts(trace.last(SHOWN_LINES), noHistory, disks, trace.hash());
    }

    // Hosts

    private AutopilotProcess addProcess() {
        int place = hosts.size();
        var host = new Host(
                name(place),
                clientUrl -> config(place, clientUrl),
                new MemberClock(eventQueue, MemberClock.TRUE + random.nextInt(10_000) - 5_000),
                new Environment(place),
                LogView.Listener.NONE,
                UnaryOperator.identity(),
                simLimits,
                new BitFlips(),
                eventQueue,
                trace,
                child());
        hosts.add(host);
        network.add(host);
        processes.add(new AutopilotProcess(host, hosts, network, child(), action -> acted(place, action)));
        return processes.getLast();
    }

    private void acted(int place, AutopilotAction action) {
        trace.add(name(place), "autopilot:", action.name());
        counts.add("autopilot", action.name(), 1);
        faults.stepTaken(processes.get(place));
    }

    private static String name(int place) {
        return "m" + (place + 1);
    }

    private MemberConfig config(int place, String clientUrl) {
        var name = name(place);
        var initial = IntStream.range(0, initialMembers)
                .mapToObj(AutopilotSimulation::name)
                .toList();
        boolean joins = place >= initialMembers;
        var settings = Settings.DEFAULTS.with("autopilot", "true").with("initial-cluster-release", release.shortText());
        return new MemberConfig(
                        name,
                        Host.DATA,
                        null,
                        List.of(clientUrl),
                        List.of(Host.peerUrl(name)),
                        (joins ? List.of(name) : initial)
                                .stream()
                                        .map(each -> each + "=" + Host.peerUrl(each))
                                        .collect(Collectors.joining(",")),
                        "simulated",
                        Host.TICK_MILLIS,
                        Host.ELECTION_TICKS,
                        true,
                        simLimits.snapshotCount(),
                        1,
                        1,
                        quotaBytes,
                        1_500_000)
                .withClustering(Clustering.DEFAULTS
                        .withBeginning(joins ? Clustering.Beginning.JOIN : Clustering.Beginning.FOUND)
                        .withPreVote(simLimits.preVote()))
                .withShrinking(SimLimits.SHRINKING)
                .withSettings(
                        joins
                                ? settings.with(
                                        "join",
                                        initial.stream().map(Host::peerUrl).collect(Collectors.joining(",")))
                                : settings);
    }

    private final class Environment implements Host.Environment {
        private final int place;

        Environment(int place) {
            this.place = place;
        }

        @Override
        public RaftTransport link(Host host) {
            return network.from(host);
        }

        @Override
        public PeerClient peers(Host host) {
            return new SimPeerClient(host, network);
        }

        @Override
        public void stepped(Host host) {
            invariants.inspect(host);
            if (host.leads() && !host.engine().membership().members().equals(members)) {
                members = host.engine().membership().members();
                faults.stepTaken(processes.get(place));
            }
        }

        @Override
        public boolean isKnownToPeers(Host host) {
            return false; // an empty disk is one of the faults
        }

        @Override
        public void serves(Host host) {}

        @Override
        public void stopped(Host host) {
            ReferenceLog.check(!host.isGone(), () -> host + " was removed although it has its data");
            eventQueue.in(random.nextInt(3_000) * EventQueue.MILLISECOND, processes.get(place)::start);
        }

        @Override
        public void lost(Host host) {
            throw broken(host + " does not repair its damage");
        }

        @Override
        public boolean repairs(Host host, Throwable failure) {
            return processes.get(place).repairs(failure);
        }

        @Override
        public void indexEvent(String event) {}

        @Override
        public AssertionError broken(String complaint) {
            return ReferenceLog.broken(complaint);
        }
    }
}
