package dev.cetera.lab.sim.autopilot;

import dev.cetera.config.Settings;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.network.Network;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.raft.Message;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// What the deployments of an [AutopilotSimulation] share: time, randomness, the network and its addresses. Confined to
/// the simulation thread.
final class AutopilotWorld implements Network.Tap {
    final EventQueue eventQueue = new EventQueue();
    final Report.Counts counts = new Report.Counts();
    final Random random;
    final Version release;
    final Trace trace;
    final SimLimits limits;
    final Network network;

    /// The deployment in which the operator works, followed by its neighbour once that exists.
    final List<AutopilotDeployment> deployments = new ArrayList<>();

    final List<AutopilotProcess> processes = new ArrayList<>();

    private final Map<Host, AutopilotProcess> byHost = new HashMap<>();
    private final Map<Long, AutopilotDeployment> clusterOwners = new HashMap<>();
    private final List<Consumer<AutopilotProcess>> stepListeners = new ArrayList<>();
    private final Settings settings;
    private final long quotaBytes;
    private int addressCount;

    AutopilotWorld(long seed, Trace.Reader reader) {
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.release = Releases.ALL.get(Math.floorMod(seed, Releases.ALL.size()));
        this.trace = new Trace(eventQueue, reader);
        this.limits = SimLimits.random(childRandom());
        this.quotaBytes = random.nextInt(4) == 0 ? 400 << 10 : 0;
        this.network = new Network(eventQueue, trace, childRandom(), this);
        this.settings =
                Settings.DEFAULTS.with("autopilot", "true").with("initial-cluster-release", release.shortText());
    }

    Random childRandom() {
        return new Random(random.nextLong());
    }

    long now() {
        return eventQueue.now();
    }

    /// Schedules an action at a random time within `millis`.
    void scheduleWithin(int millis, EventQueue.Action action) {
        eventQueue.schedule(random.nextInt(millis) * EventQueue.MILLISECOND, action);
    }

    <T> T pickRandom(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    /// Counts and traces an event.
    void record(Object subject, String event) {
        trace.add(subject.toString(), "*", event);
        counts.add("autopilot", event, 1);
    }

    boolean hasQuota() {
        return quotaBytes != 0;
    }

    MemberConfig config(AutopilotFlags flags, String clientUrl) {
        return flags.config(clientUrl, settings, limits, quotaBytes);
    }

    /// Returns a peer URL that no process has had.
    String newAddress() {
        return Host.peerUrl("a" + ++addressCount);
    }

    void add(AutopilotProcess process) {
        processes.add(process);
        byHost.put(process.host, process);
        network.assign(process.flags().peerUrl(), process.host);
    }

    AutopilotProcess processOf(Host host) {
        return Objects.requireNonNull(byHost.get(host));
    }

    /// Returns the deployment whose member has created a cluster, which is `defaultOwner` if the ID is new.
    AutopilotDeployment ownerOf(long clusterId, AutopilotDeployment defaultOwner) {
        return clusterOwners.computeIfAbsent(clusterId, _ -> defaultOwner);
    }

    void onStep(Consumer<AutopilotProcess> listener) {
        stepListeners.add(listener);
    }

    /// Announces that a process has taken a step of a bootstrap, a join or a repair.
    void notifyStep(AutopilotProcess process) {
        stepListeners.forEach(listener -> listener.accept(process));
    }

    @Override
    public Message onSend(Host from, Message message) {
        processOf(from).deployment.invariants.onSent(from, message);
        return message;
    }
}
