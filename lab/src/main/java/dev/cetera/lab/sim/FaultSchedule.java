package dev.cetera.lab.sim;

import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Fault;
import dev.cetera.version.Feature;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// Schedules faults and concurrent operator actions. Each seed enables its own subset, so that a rare combination of
/// two faults is not always masked by the others. Confined to the simulation thread.
final class FaultSchedule {
    enum Kind {
        POWER,
        KILL,
        CRASH_IN_WRITE,
        DISK_ERROR,
        SHORT_WRITE,
        FAILED_SYNC,
        FULL_DISK,
        READ_ERROR,
        /// A bit flip in a checksummed file.
        ROT,
        DATABASE_ROT,
        /// The key index of a stopped member is damaged or stale.
        INDEX_DAMAGE,
        /// A bit flip in the key index of a running member.
        INDEX_ROT,
        /// A crash, a disk error or a full disk during a flush or merge of the key index.
        FAULT_IN_INDEX,
        PAUSE,
        STUCK_DISK,
        SLOW_DISK,
        /// The memory budget for large responses is exhausted.
        NO_ROOM,
        ISOLATE,
        ISOLATE_LEADER,
        /// The leader's messages are dropped and replies to it are delayed. The stale replies keep it in office
        /// while another leader is elected.
        OUTDATE_LEADER,
        SPLIT,
        ONE_WAY,
        DISTURB,
        SLOW_LINK,
        RECONNECT,
        CLOCK_JUMP,
        /// Clients cannot reach a member, but its peers can.
        CUT_CLIENTS,
        SLOW_CLIENTS,
        TRANSFER,
        DEFRAGMENT,
        /// Power fails at a write during defragmentation.
        CRASH_IN_DEFRAGMENT,
        /// Power fails at a disk operation during snapshot installation.
        CRASH_IN_INSTALLATION,
        ADD,
        REMOVE,
        /// A member's peer URLs change.
        MOVE,
        /// A CORRUPT alarm is raised for a healthy member and blocks writes until it is disarmed.
        FALSE_ALARM,
        /// A new leader's messages are disrupted right after its election.
        STUMBLE,
        /// A leader is isolated just after it sends a configuration change.
        INTERRUPTED_CHANGE
    }

    /// The cluster operations that fault injection needs.
    interface FaultTarget {
        List<Host> hosts();

        /// Creates a host that is not yet a member.
        Host newHost();

        /// Returns whether the cluster has a feature now, or may get it by a change of release.
        boolean mayHave(Feature feature);

        /// Returns whether the host is a member according to the log.
        boolean isToRun(Host host);
    }

    /// The increment of the reply delay in `OUTDATE_LEADER`: half an election timeout.
    private static final long DELAY_STEP = Host.ELECTION_TICKS * Host.TICK_MILLIS * EventQueue.MILLISECOND / 2;

    /// The interval between increments, long enough for one or two replies.
    private static final long DELAY_STEP_INTERVAL = 2 * Host.TICK_MILLIS * EventQueue.MILLISECOND;

    private final FaultTarget faultTarget;
    private final Network network;
    private final SimEndpoints simEndpoints;
    private final Operators operators;
    private final MembershipChanges membershipChanges;
    private final ReferenceLog referenceLog;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final List<Kind> kinds = new ArrayList<>();
    private final long meanPause;
    private final Map<Kind, Integer> faultCounts = new EnumMap<>(Kind.class);
    private boolean stopped;

    /// Whether the outcome of a configuration change is still undetermined.
    private boolean confChangeInDoubt;

    FaultSchedule(
            FaultTarget faultTarget,
            Network network,
            SimEndpoints simEndpoints,
            ReferenceLog referenceLog,
            int initialMembers,
            EventQueue eventQueue,
            Trace trace,
            Random random) {
        this.faultTarget = faultTarget;
        this.network = network;
        this.simEndpoints = simEndpoints;
        this.operators = new Operators(simEndpoints, eventQueue, trace);
        this.referenceLog = referenceLog;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        this.membershipChanges = new MembershipChanges(
                faultTarget, operators, referenceLog, initialMembers, eventQueue, random, () -> stopped);
        for (var kind : Kind.values()) {
            if (random.nextInt(3) != 0) {
                kinds.add(kind);
            }
        }
        kinds.add(Kind.RECONNECT);
        meanPause = (200 + random.nextInt(2_000)) * EventQueue.MILLISECOND;
    }

    MembershipChanges membershipChanges() {
        return membershipChanges;
    }

    /// Suppresses all faults until [#begin], including those triggered by an election.
    void suspend() {
        stopped = true;
    }

    void begin() {
        stopped = false;
        scheduleNext();
    }

    private void scheduleNext() {
        if (!stopped) {
            eventQueue.in(random.nextLong(2 * meanPause), () -> {
                if (!stopped) {
                    next();
                    scheduleNext();
                }
            });
        }
    }

    /// Stops injecting faults and heals the active ones.
    void end() {
        stopped = true;
        network.heal();
        simEndpoints.heal();
        faultTarget.hosts().forEach(Host::heal);
    }

    /// May briefly disrupt a new leader from its first message on: no peer or only one receives its messages, or
    /// none receives new entries. It may then lose power too. This leaves log tails that few members have.
    void elected(Host leader) {
        if (stopped || faultTarget.hosts().size() == 1 || !kinds.contains(Kind.STUMBLE) || random.nextInt(3) == 0) {
            return;
        }
        faultCounts.merge(Kind.STUMBLE, 1, Integer::sum);
        var cutOffPeers = new ArrayList<>(faultTarget.hosts());
        cutOffPeers.remove(leader);
        switch (random.nextInt(4)) {
            case 0 -> cutOffPeers.remove(random.nextInt(cutOffPeers.size()));
            case 1 -> {}
            default -> {
                cutOffPeers.clear();
                trace.add(leader.name, "loses the appends of its own term");
                network.stutter(leader, randomDuration(500));
            }
        }
        trace.add(leader.name, "is elected and cut off from", cutOffPeers.toString());
        cutOffPeers.forEach(host -> network.cut(leader, host));
        int life = leader.life();
        if (random.nextBoolean()) {
            eventQueue.in(randomDuration(400), () -> {
                if (leader.isUp() && leader.life() == life && !stopped) {
                    leader.losePower();
                }
            });
        }
        eventQueue.in(randomDuration(2_000), () -> cutOffPeers.forEach(host -> network.reconnect(leader, host)));
    }

    /// May isolate a leader shortly after it first sends a configuration change. Either it receives no
    /// acknowledgements, and the next leader finds the change at the end of its log; or the followers know that the
    /// change is committed, but are too busy to apply it until long after their election timeout.
    void changesMembers(Host leader) {
        if (stopped
                || faultTarget.hosts().size() == 1
                || !kinds.contains(Kind.INTERRUPTED_CHANGE)
                || random.nextBoolean()) {
            return;
        }
        faultCounts.merge(Kind.INTERRUPTED_CHANGE, 1, Integer::sum);
        var others = new ArrayList<>(faultTarget.hosts());
        others.remove(leader);
        confChangeInDoubt = random.nextBoolean();
        trace.add(leader.name, "sends a configuration change, and will be cut off from", others.toString());
        if (confChangeInDoubt) {
            others.forEach(other -> network.cut(other, leader));
        } else {
            others.forEach(other -> other.scheduler.keepBusy(2 * EventQueue.SECOND + randomDuration(1_000)));
        }
        long fall = 5 * EventQueue.MILLISECOND + randomDuration(confChangeInDoubt ? 20 : 200);
        unlessStopped(fall, () -> isolate(leader));
        eventQueue.in(
                fall + 3 * EventQueue.SECOND,
                () -> others.forEach(other -> {
                    network.reconnect(leader, other);
                    network.reconnect(other, leader);
                }));
    }

    /// Submits another configuration change to a candidate while one is undetermined, so that it is pending when
    /// the candidate becomes leader.
    void campaigns(Host candidate) {
        if (confChangeInDoubt && !stopped) {
            confChangeInDoubt = false;
            var urls = List.of(Host.peerUrl(candidate.name));
            operators.reconfigure(candidate, id -> Members.update(id, candidate.memberId(), urls));
        }
    }

    /// Called just before a member installs a snapshot; may schedule a crash.
    void completing(Host host) {
        if (!stopped && kinds.contains(Kind.CRASH_IN_INSTALLATION) && random.nextBoolean()) {
            faultCounts.merge(Kind.CRASH_IN_INSTALLATION, 1, Integer::sum);
            host.faults.failSoon(Fault.CRASH, 1 + random.nextInt(30));
        }
    }

    /// Returns how often each kind of fault was injected.
    Map<Kind, Integer> faultCounts() {
        return Collections.unmodifiableMap(faultCounts);
    }

    private void next() throws Exception {
        var kind = kinds.get(random.nextInt(kinds.size()));
        var up = faultTarget.hosts().stream().filter(Host::isUp).toList();
        if (up.isEmpty() || !inject(kind, up.get(random.nextInt(up.size())), up)) {
            return;
        }
        faultCounts.merge(kind, 1, Integer::sum);
    }

    private boolean inject(Kind kind, Host host, List<Host> up) throws Exception {
        switch (kind) {
            case POWER -> host.losePower();
            case KILL -> host.kill();
            case CRASH_IN_WRITE -> host.faults.failSoon(Fault.CRASH, 1 + random.nextInt(60));
            case DISK_ERROR -> host.faults.failSoon(Fault.IO_ERROR, 1 + random.nextInt(60));
            case SHORT_WRITE -> host.faults.failSoon(Fault.SHORT_WRITE, 1 + random.nextInt(60));
            case FAILED_SYNC -> host.faults.failNextSync();
            case FULL_DISK -> host.faults.fill(randomDuration(8_000));
            case READ_ERROR -> host.faults.becomeUnreadable();
            case ROT -> {
                return membershipChanges.flipBit(host, up);
            }
            case DATABASE_ROT -> host.tryCorruptBackend();
            case INDEX_DAMAGE -> host.faults.damageIndex();
            case INDEX_ROT -> host.faults.flipIndexBit();
            case FAULT_IN_INDEX -> {
                var faults = List.of(Fault.values());
                host.faults.failInIndex(faults.get(random.nextInt(faults.size())));
            }
            case PAUSE -> host.scheduler.pause(randomDuration(4_000));
            case STUCK_DISK -> host.scheduler.stallDisk(randomDuration(5_000));
            case SLOW_DISK -> host.scheduler.slowDown(randomDuration(10_000));
            case NO_ROOM -> host.faults.exhaustResponseMemory(randomDuration(4_000));
            case ISOLATE -> isolate(host);
            case ISOLATE_LEADER ->
                isolate(up.stream().filter(Host::leads).findFirst().orElse(host));
            case OUTDATE_LEADER -> {
                return outdate(up);
            }
            case SPLIT -> split();
            case ONE_WAY -> oneWay(host);
            case DISTURB -> disturb();
            case SLOW_LINK -> slowLink(host);
            case RECONNECT -> {
                trace.add("the network heals");
                network.heal();
                simEndpoints.heal();
            }
            case CLOCK_JUMP -> host.clock.jump(randomDuration(40_000) - 20 * EventQueue.SECOND);
            case TRANSFER -> {
                return transfer(up);
            }
            case CUT_CLIENTS -> cutClients(host);
            case SLOW_CLIENTS -> {
                trace.add(host.name, "has slow client links");
                simEndpoints.to(host).slowDown(randomDuration(1_000));
            }
            case DEFRAGMENT -> operators.defragment(host);
            case CRASH_IN_DEFRAGMENT -> {
                operators.defragment(host);
                host.scheduler.failInDefragmentation(1 + random.nextInt(40));
            }
            case ADD -> {
                return membershipChanges.add(host, up);
            }
            case REMOVE -> {
                return membershipChanges.remove(host, up);
            }
            case MOVE -> {
                return membershipChanges.move(host, up);
            }
            case FALSE_ALARM -> {
                if (random.nextInt(3) != 0) {
                    return false; // keep it rare: the alarm blocks nearly everything else
                }
                referenceLog.expectCorruptAlarm(host.memberId());
                operators.corruptAlarm(host, host.memberId(), AlarmAction.ACTIVATE);
            }
            case STUMBLE, CRASH_IN_INSTALLATION, INTERRUPTED_CHANGE -> {
                return false; // triggered at critical points instead
            }
        }
        return true;
    }

    private long randomDuration(int maxMillis) {
        return (1 + random.nextInt(maxMillis)) * EventQueue.MILLISECOND;
    }

    private void unlessStopped(long delayNanos, Runnable what) {
        eventQueue.in(delayNanos, () -> {
            if (!stopped) {
                what.run();
            }
        });
    }

    // Network

    private void isolate(Host host) {
        trace.add(host.name, "is isolated");
        for (var other : faultTarget.hosts()) {
            if (other != host) {
                network.cut(host, other);
                network.cut(other, host);
            }
        }
    }

    /// Delays replies to the leader more and more, then drops its messages. The replies in flight keep it in office
    /// for some seconds, during which another leader is elected.
    private boolean outdate(List<Host> up) {
        var leader = up.stream().filter(Host::leads).findFirst().orElse(null);
        if (leader == null || faultTarget.hosts().size() == 1) {
            return false;
        }
        trace.add(leader.name, "gets increasingly delayed replies, and will be cut off");
        var others = new ArrayList<>(faultTarget.hosts());
        others.remove(leader);
        int times = 6 + random.nextInt(4);
        for (int i = 0; i < times; i++) {
            long late = (i + 1) * DELAY_STEP;
            unlessStopped(
                    i * DELAY_STEP_INTERVAL, () -> others.forEach(other -> network.slowDown(other, leader, late)));
        }
        long cut = times * DELAY_STEP_INTERVAL;
        unlessStopped(cut, () -> others.forEach(other -> network.cut(leader, other)));
        eventQueue.in(
                cut + times * DELAY_STEP + EventQueue.SECOND,
                () -> others.forEach(other -> {
                    network.reconnect(leader, other);
                    network.slowDown(other, leader, 0);
                }));
        return true;
    }

    private void split() {
        var one = new ArrayList<Host>();
        var two = new ArrayList<Host>();
        for (var host : faultTarget.hosts()) {
            (random.nextBoolean() ? one : two).add(host);
        }
        trace.add("the network splits:", one.toString(), two.toString());
        for (var host : one) {
            for (var other : two) {
                network.cut(host, other);
                network.cut(other, host);
            }
        }
    }

    private void oneWay(Host from) {
        for (var to : faultTarget.hosts()) {
            if (to != from && random.nextBoolean()) {
                trace.add(from.name, "does not reach", to.name);
                network.cut(from, to);
            }
        }
    }

    private void slowLink(Host from) {
        for (var to : faultTarget.hosts()) {
            if (to != from && random.nextBoolean()) {
                trace.add(from.name, "has a slow link to", to.name);
                network.slowDown(from, to, randomDuration(600));
            }
        }
    }

    private void disturb() {
        trace.add("the network becomes lossy");
        network.disturb(random.nextInt(200), random.nextInt(100), random.nextInt(300), random.nextInt(1000));
    }

    // Operator actions

    private boolean transfer(List<Host> up) {
        var leader = up.stream().filter(Host::leads).findFirst().orElse(null);
        if (leader == null) {
            return false;
        }
        operators.moveLeader(leader, up.get(random.nextInt(up.size())), _ -> {});
        return true;
    }

    /// Disarms CORRUPT alarms periodically, because an alarm proposed during the faults may be committed long after
    /// them.
    void disarmCorruptAlarms() {
        eventQueue.in(EventQueue.SECOND / 2 + randomDuration(500), () -> {
            var serving = faultTarget.hosts().stream()
                    .filter(host -> host.services() != null)
                    .toList();
            if (!serving.isEmpty()) {
                var through = serving.get(random.nextInt(serving.size()));
                referenceLog
                        .corruptMembers()
                        .forEach(member -> operators.corruptAlarm(through, member, AlarmAction.DEACTIVATE));
            }
            disarmCorruptAlarms();
        });
    }

    // Clients

    private void cutClients(Host host) {
        trace.add(host.name, "is cut off from clients");
        simEndpoints.to(host).cut();
        eventQueue.in(randomDuration(5_000), () -> simEndpoints.to(host).heal());
    }
}
