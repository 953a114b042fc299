package dev.cetera.lab.sim.autopilot;

import dev.cetera.cluster.Member;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.MemberClock;
import dev.cetera.lab.sim.host.BitFlips;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.network.SimPeerClient;
import dev.cetera.lab.sim.reference.LogView;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.CompletableFutures;
import dev.cetera.node.JoinCredentials;
import dev.cetera.node.StartException;
import dev.cetera.node.join.Damage;
import dev.cetera.node.join.Joiner;
import dev.cetera.node.spi.AutopilotAction;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;

/// Runs a host as the launcher and a service manager run a member with `--autopilot`: each start examines the
/// directory, and joins a cluster first if that is needed. Confined to the simulation thread.
final class AutopilotProcess {
    private static final long ATTEMPT_PAUSE = 200 * EventQueue.MILLISECOND;
    private static final long DIAL_PAUSE = 200 * EventQueue.MILLISECOND;

    /// The time after which a process that has not joined must report why.
    private static final long REPORT_TIMEOUT = 15 * EventQueue.SECOND;

    /// A failing disk may cause this many replacements, but not within [#REPLACEMENT_PERIOD].
    private static final int MAX_REPLACEMENTS = 5;

    private static final long REPLACEMENT_PERIOD = 20 * EventQueue.SECOND;

    private enum State {
        /// It belongs to the deployment, and is not started.
        DISABLED,
        /// It is restarted whenever it ends.
        ENABLED,
        /// It no longer belongs to the deployment.
        RETIRED
    }

    /// Why a process has ended.
    enum ExitReason {
        REMOVED,
        /// Too many replacements on its disk did not last.
        DISK,
        /// It has `--force-new-cluster`, and therefore waits for its peers or does not repair its damage.
        FORCE_FLAG,
        OTHER
    }

    final Host host;
    final AutopilotDeployment deployment;

    private final AutopilotWorld world;
    private final Random random;
    private State state = State.DISABLED;

    /// The flags of the next start, and of the last one.
    private AutopilotFlags flags;

    private AutopilotFlags runningFlags;

    /// The damage at which the previous start has failed, or empty.
    private String startupDamage = "";

    /// Whether the launcher starts the member again without ending the process.
    private boolean restartsAtOnce;

    /// The reason for its last exit on this disk, unless it has served or asked to join since.
    private ExitReason exitReason = ExitReason.OTHER;

    private boolean serving;
    private long servedUntil = -1;
    private boolean failingDisk;
    private boolean protectedDisk;
    private boolean hasCertificate = true;

    /// When it has set a directory aside since its disk began to fail.
    private final List<Long> replacementTimes = new ArrayList<>();

    /// The members that have served and reached this process ever since it began to wait for a cluster.
    private List<AutopilotProcess> witnesses = List.of();

    /// The member list of its latest step as a leader.
    private List<Member> members = List.of();

    /// Creates a process that is disabled.
    AutopilotProcess(AutopilotWorld world, AutopilotDeployment deployment, String hostName, AutopilotFlags flags) {
        this.world = world;
        this.deployment = deployment;
        this.flags = flags;
        this.runningFlags = flags;
        this.random = world.childRandom();
        this.host = new Host(
                hostName,
                clientUrl -> world.config(runningFlags, clientUrl),
                new MemberClock(world.eventQueue, MemberClock.NOMINAL_RATE + random.nextInt(10_000) - 5_000),
                new Environment(),
                LogView.Listener.NONE,
                UnaryOperator.identity(),
                world.limits,
                new BitFlips(),
                world.eventQueue,
                world.trace,
                world.childRandom());
    }

    @Override
    public String toString() {
        return host.name;
    }

    // Observable state

    AutopilotFlags flags() {
        return flags;
    }

    boolean isEnabled() {
        return state == State.ENABLED;
    }

    boolean isRetired() {
        return state == State.RETIRED;
    }

    boolean isServing() {
        return serving;
    }

    boolean hasServedSince(long nanos) {
        return serving || servedUntil >= nanos;
    }

    ExitReason exitReason() {
        return exitReason;
    }

    boolean hasFailingDisk() {
        return failingDisk;
    }

    boolean hasProtectedDisk() {
        return protectedDisk;
    }

    /// Returns whether a member has this process's name or peer URL.
    boolean matches(Member member) {
        return member.name().equals(flags.name()) || member.peerUrls().contains(flags.peerUrl());
    }

    String describe() {
        var joiner = host.joiner();
        if (joiner != null) {
            return host + " waits to join: " + joiner.report().getActivity();
        }
        if (!host.isUp()) {
            return host + " is down: " + exitReason;
        }
        if (!host.node().alarms().isEmpty()) {
            return host + " has an alarm, and is " + host.node().report().getActivity();
        }
        return host
                + (serving ? " sees " : " does not serve, and sees ")
                + host.state().membership().members().stream()
                        .map(member -> (member.learner() ? "learner " : "") + member.name() + member.peerUrls())
                        .toList();
    }

    // The operator's commands

    void enable() throws Exception {
        state = State.ENABLED;
        start();
    }

    void disable() {
        state = State.DISABLED;
        host.kill();
    }

    /// Ends the process for good, and discards its disk.
    void retire() {
        state = State.RETIRED;
        loseDisk();
    }

    /// Sets the flags of the next start. A new peer URL reaches the host at once.
    void configure(AutopilotFlags newFlags) {
        flags = newFlags;
        exitReason = exitReason == ExitReason.FORCE_FLAG ? ExitReason.OTHER : exitReason;
        world.network.assign(newFlags.peerUrl(), host);
        world.trace.add(
                host.name,
                "gets the flags",
                newFlags.name(),
                newFlags.peerUrl(),
                newFlags.contacts(),
                newFlags.forceNewCluster());
    }

    void loseDisk() {
        deployment.invariants.onEmptied(this);
        world.trace.add(host.name, "loses its disk");
        replaceDisk(new FakeDisk(random.nextLong()));
    }

    /// Stops the process and replaces its disk, and with it the damage that was found on it.
    void replaceDisk(FakeDisk disk) {
        startupDamage = "";
        exitReason = ExitReason.OTHER;
        failingDisk = false;
        protectedDisk = false;
        host.replaceDisk(disk);
    }

    /// Makes it a process that the client port would reject.
    void removeCertificate() {
        hasCertificate = false;
    }

    /// Keeps faults from destroying the directory, while a procedure depends on its member ID.
    void protectDisk(boolean enabled) {
        protectedDisk = enabled;
    }

    /// Makes the disk damage every copy of the data, until it is replaced.
    void breakDisk() {
        failingDisk = true;
        replacementTimes.clear();
        if (host.isUp()) {
            scheduleCorruptionError();
        }
    }

    private void scheduleCorruptionError() {
        host.schedule(
                host.incarnation(),
                random.nextInt(500) * EventQueue.MILLISECOND,
                () -> host.engine().shutdown().fail(StartException.damaged("checksum mismatch in " + Host.BACKEND)));
    }

    // The launcher

    private void start() throws Exception {
        if (host.isRunning() || state != State.ENABLED) {
            return;
        }
        runningFlags = flags;
        var environment = new Joiner.Environment(
                host.disk(), new WalOptions(Host.WAL_SEGMENT_BYTES), host.clock, random, this::onAutopilotAction);
        var damage = startupDamage;
        startupDamage = "";
        Joiner joiner;
        try {
            joiner = Joiner.open(host.config(), environment, damage);
        } catch (SimulatedCrash | IOException error) {
            host.faults.handleStop(error);
            return;
        }
        if (joiner == null) {
            startMember();
        } else {
            exitReason = ExitReason.OTHER;
            host.startJoining(joiner);
            witnesses = deployment.processes();
            attemptJoin(joiner);
            checkWaitIsReported(joiner);
        }
    }

    /// [AutopilotClients] checks the same for running members.
    private void checkWaitIsReported(Joiner joiner) {
        world.eventQueue.schedule(
                REPORT_TIMEOUT,
                () -> ReferenceLog.check(
                        host.joiner() != joiner
                                || host.scheduler.awakeSince() > world.now() - REPORT_TIMEOUT
                                || !joiner.report().getActivity().isEmpty(),
                        () -> host + " does not report what it waits for"));
    }

    private void startMember() throws Exception {
        if (host.start() && host.isUp()) {
            dial(host.incarnation());
        }
    }

    private void attemptJoin(Joiner joiner) {
        int incarnation = host.incarnation();
        updateWitnesses();
        var credentials = new JoinCredentials(false, () -> hasCertificate ? "" : "no certificate");
        Executor blockingExecutor =
                task -> host.schedule(incarnation, random.nextInt(20_000) * EventQueue.MICROSECOND, task::run);
        var _ = joiner.attempt(new SimPeerClient(host, world.network, credentials), blockingExecutor)
                .whenComplete((ready, error) ->
                        host.schedule(incarnation, error == null && !ready ? ATTEMPT_PAUSE : 0, () -> {
                            if (error != null) {
                                host.faults.handleStop(CompletableFutures.unwrap(error));
                            } else if (ready) {
                                host.finishJoining();
                                startMember();
                            } else {
                                attemptJoin(joiner);
                            }
                        }));
    }

    /// Drops the witnesses that are cut off from this process or do not serve. Called after each fault, too.
    void updateWitnesses() {
        witnesses = witnesses.stream()
                .filter(other ->
                        other.serving && world.network.canReach(host, other.host) && !host.scheduler.isPaused())
                .toList();
    }

    /// Dials the other members as the transport does: a process that waits to join learns of the caller, and a member
    /// rejects a caller that was removed.
    private void dial(int incarnation) {
        var engine = host.engine();
        var peers = new ArrayList<>(engine.state().membership().members());
        peers.addAll(engine.environment().transport().knownRemotes());
        for (var member : peers) {
            var peer = world.network.hostAt(member.peerUrls().getFirst());
            if (peer == null || peer == host || !world.network.canReach(host, peer)) {
                continue;
            }
            var joiner = peer.joiner();
            if (joiner != null) {
                joiner.addKnownUrls(List.of(runningFlags.peerUrl()));
            } else if (peer.clusterId() == host.clusterId()
                    && peer.state().membership().isRemoved(host.memberId())) {
                engine.receiver().removed(member.id());
            }
        }
        host.schedule(incarnation, DIAL_PAUSE, () -> dial(incarnation));
    }

    private void onAutopilotAction(AutopilotAction action) {
        world.record(this, action.name());
        if (action == AutopilotAction.BOOTSTRAP) {
            updateWitnesses();
            deployment.invariants.onBootstrap(this, witnesses);
        } else if (action == AutopilotAction.JOIN) {
            deployment.invariants.onJoin(this);
            check(hasCertificate, " has joined without a credential");
        }
        if (action == AutopilotAction.JOIN && failingDisk) {
            replacementTimes.add(world.now());
            int count = replacementTimes.size();
            boolean isRateLimited = count < MAX_REPLACEMENTS
                    || world.now() - replacementTimes.get(count - MAX_REPLACEMENTS) > REPLACEMENT_PERIOD;
            check(isRateLimited, " is replaced again and again without a pause");
        }
        world.notifyStep(this);
    }

    /// Fails in an event of its own, because the joiner would take the error for its own failure.
    private void check(boolean condition, String message) {
        world.eventQueue.schedule(0, () -> ReferenceLog.check(condition, () -> host + message));
    }

    private final class Environment implements Host.Environment {
        @Override
        public RaftTransport transport(Host host) {
            return world.network.newTransport(host);
        }

        @Override
        public PeerClient peerClient(Host host) {
            return new SimPeerClient(host, world.network);
        }

        @Override
        public void onStep(Host host) {
            deployment.invariants.inspect(AutopilotProcess.this);
            if (host.isLeader() && !host.state().membership().members().equals(members)) {
                members = host.state().membership().members();
                world.notifyStep(AutopilotProcess.this);
            }
        }

        @Override
        public boolean isKnownToPeers(Host host) {
            return false; // an empty disk is one of the faults
        }

        @Override
        public void onServing(Host host) {
            serving = true;
            exitReason = ExitReason.OTHER;
            if (failingDisk) {
                scheduleCorruptionError();
            }
        }

        @Override
        public void onStopped(Host host) {
            servedUntil = serving ? world.now() : servedUntil;
            serving = false;
            world.processes.forEach(AutopilotProcess::updateWitnesses);
            if (host.isPermanentlyStopped()) {
                deployment.invariants.onRemoved(AutopilotProcess.this);
                exitReason = ExitReason.REMOVED;
                // The service manager starts it again, with the same directory.
                world.eventQueue.schedule(0, () -> {
                    if (host.isPermanentlyStopped()) {
                        host.replaceDisk(host.disk().kill());
                    }
                });
            } else {
                world.scheduleWithin(restartsAtOnce ? 10 : 3_000, AutopilotProcess.this::start);
                restartsAtOnce = false;
            }
        }

        @Override
        public void onLost(Host host) {
            throw violation(host + " does not repair its damage");
        }

        @Override
        public boolean isRepairable(Host host, Throwable failure) {
            if (Thread.interrupted()) {
                // It waits for its peers because of a repeated --force-new-cluster. The next start continues that.
                exitReason = ExitReason.FORCE_FLAG;
                return true;
            }
            if (String.valueOf(failure.getMessage()).contains("times in a row")) {
                world.record(AutopilotProcess.this, "exit because of the disk");
                exitReason = ExitReason.DISK;
                return true;
            }
            if (String.valueOf(failure.getMessage()).startsWith("cannot continue the interrupted recovery")) {
                return true;
            }
            if (host.joiner() != null) {
                // A member without peers cannot be replaced, and exits at each start.
                return failure instanceof StartException;
            }
            if (!Damage.isDamage(failure, host.config())) {
                return false;
            }
            restartsAtOnce = !runningFlags.forceNewCluster();
            if (runningFlags.forceNewCluster()) {
                exitReason = ExitReason.FORCE_FLAG;
            } else if (host.isUp()) {
                recordDamage(failure);
            } else {
                startupDamage = String.valueOf(failure.getMessage());
            }
            return true;
        }

        private void recordDamage(Throwable failure) {
            deployment.invariants.onDamaged(AutopilotProcess.this);
            try {
                Damage.record(
                        host.disk(),
                        host.config(),
                        String.valueOf(failure.getMessage()),
                        host.state().membership().members());
            } catch (IOException | SimulatedCrash error) {
                world.trace.add(host.name, "cannot record its damage:", String.valueOf(error.getMessage()));
            }
        }

        @Override
        public void countIndexEvent(String event) {}

        @Override
        public AssertionError violation(String message) {
            return ReferenceLog.violation(message);
        }
    }
}
