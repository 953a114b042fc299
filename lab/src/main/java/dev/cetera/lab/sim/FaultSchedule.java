package dev.cetera.lab.sim;

import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.disk.Fault;
import dev.cetera.version.Feature;
import java.io.IOException;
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
        /// In a file that has checksums.
        ROT,
        DATABASE_ROT,
        PAUSE,
        STUCK_DISK,
        SLOW_DISK,
        /// For long answers.
        NO_ROOM,
        ISOLATE,
        ISOLATE_LEADER,
        /// Nobody hears the leader any more, and it hears the others late: their old answers keep it in the
        /// belief that it leads beside another one.
        OUTDATE_LEADER,
        SPLIT,
        ONE_WAY,
        DISTURB,
        SLOW_LINK,
        RECONNECT,
        CLOCK_JUMP,
        /// Clients don't reach a member, while the others do.
        CUT_CLIENTS,
        SLOW_CLIENTS,
        TRANSFER,
        DEFRAGMENT,
        /// The power goes at some write in the middle of it.
        CRASH_IN_DEFRAGMENT,
        /// The power goes at some operation of taking over a database from another member.
        CRASH_IN_INSTALLATION,
        ADD,
        REMOVE,
        /// Members are reached elsewhere.
        MOVE,
        /// A sound member is said to be damaged, and nobody changes anything until that is taken back.
        FALSE_ALARM,
        /// Befalls leaders alone, at the worst moment.
        STUMBLE,
        /// A leader falls when it has just sent a change of the members.
        INTERRUPTED_CHANGE
    }

    /// The cluster operations that fault injection needs.
    interface FaultTarget {
        List<Host> hosts();

        /// A new host, which is no member yet.
        Host another();

        /// Whether the cluster has a feature now, or may get it by a change of release.
        boolean mayHave(Feature feature);

        /// Whether the log says that it is a member.
        boolean isToRun(Host host);
    }

    /// By so much more answers are late each time: half of the silence that ends a leadership.
    private static final long LATER = Host.ELECTION_TICKS * Host.TICK_MILLIS * EventQueue.MILLISECOND / 2;

    /// Between two such times; long enough for an answer or two.
    private static final long LATER_EVERY = 2 * Host.TICK_MILLIS * EventQueue.MILLISECOND;

    private final FaultTarget faultTarget;
    private final Network network;
    private final SimEndpoints simEndpoints;
    private final Operators operators;
    private final ReferenceLog referenceLog;
    private final int founders;
    private final EventQueue eventQueue;
    private final Trace trace;
    private final Random random;
    private final List<Kind> kinds = new ArrayList<>();
    private final long meanPause;
    private final Map<Kind, Integer> happened = new EnumMap<>(Kind.class);
    private boolean over;
    private boolean changing;

    /// Nobody knows yet what becomes of a change of the members.
    private boolean unsure;

    FaultSchedule(
            FaultTarget faultTarget,
            Network network,
            SimEndpoints simEndpoints,
            ReferenceLog referenceLog,
            int founders,
            EventQueue eventQueue,
            Trace trace,
            Random random) {
        this.faultTarget = faultTarget;
        this.network = network;
        this.simEndpoints = simEndpoints;
        this.operators = new Operators(simEndpoints, eventQueue, trace);
        this.referenceLog = referenceLog;
        this.founders = founders;
        this.eventQueue = eventQueue;
        this.trace = trace;
        this.random = random;
        for (var kind : Kind.values()) {
            if (random.nextInt(3) != 0) {
                kinds.add(kind);
            }
        }
        kinds.add(Kind.RECONNECT);
        meanPause = (200 + random.nextInt(2_000)) * EventQueue.MILLISECOND;
    }

    /// Nobody gets into trouble before [#begin], not even who comes to lead.
    void putOff() {
        over = true;
    }

    void begin() {
        over = false;
        goOn();
    }

    private void goOn() {
        if (!over) {
            eventQueue.in(random.nextLong(2 * meanPause), () -> {
                if (!over) {
                    next();
                    goOn();
                }
            });
        }
    }

    /// No more troubles, and the end of those there are.
    void end() {
        over = true;
        network.heal();
        simEndpoints.heal();
        faultTarget.hosts().forEach(Host::heal);
    }

    /// A leader that nobody hears, or only one, or of which all hear nothing new, from the very first message
    /// on; for a moment, and then it may lose its power, too. So logs end with entries that few have.
    void elected(Host leader) {
        if (over || faultTarget.hosts().size() == 1 || !kinds.contains(Kind.STUMBLE) || random.nextInt(3) == 0) {
            return;
        }
        happened.merge(Kind.STUMBLE, 1, Integer::sum);
        var deaf = new ArrayList<>(faultTarget.hosts());
        deaf.remove(leader);
        switch (random.nextInt(4)) {
            case 0 -> deaf.remove(random.nextInt(deaf.size()));
            case 1 -> {}
            default -> {
                deaf.clear();
                trace.add(leader.name, "stutters");
                network.stutter(leader, span(500));
            }
        }
        trace.add(leader.name, "stumbles, not heard by", deaf.toString());
        deaf.forEach(host -> network.cut(leader, host));
        int life = leader.life();
        if (random.nextBoolean()) {
            eventQueue.in(span(400), () -> {
                if (leader.isUp() && leader.life() == life && !over) {
                    leader.losePower();
                }
            });
        }
        eventQueue.in(span(2_000), () -> deaf.forEach(host -> network.mend(leader, host)));
    }

    /// A leader sends a change of the members for the first time, and is cut off soon: before it hears who has it,
    /// so that the next one finds it at the end of its log; or while the others know that it counts, and are too
    /// busy to apply it until long after they miss a leader.
    void changesMembers(Host leader) {
        if (over
                || faultTarget.hosts().size() == 1
                || !kinds.contains(Kind.INTERRUPTED_CHANGE)
                || random.nextBoolean()) {
            return;
        }
        happened.merge(Kind.INTERRUPTED_CHANGE, 1, Integer::sum);
        var others = new ArrayList<>(faultTarget.hosts());
        others.remove(leader);
        unsure = random.nextBoolean();
        trace.add(leader.name, "changes the members, and will be cut off from", others.toString());
        if (unsure) {
            others.forEach(other -> network.cut(other, leader));
        } else {
            others.forEach(other -> other.keepBusy(2 * EventQueue.SECOND + span(1_000)));
        }
        long fall = 5 * EventQueue.MILLISECOND + span(unsure ? 20 : 200);
        unlessOver(fall, () -> isolate(leader));
        eventQueue.in(
                fall + 3 * EventQueue.SECOND,
                () -> others.forEach(other -> {
                    network.mend(leader, other);
                    network.mend(other, leader);
                }));
    }

    /// Whoever stands while a change is in doubt is given another one, and has it in the moment in which it leads.
    void stands(Host candidate) {
        if (unsure && !over) {
            unsure = false;
            var urls = List.of(Host.peerUrl(candidate.name));
            operators.reconfigure(candidate, id -> Members.update(id, candidate.memberId(), urls));
        }
    }

    /// The member takes over a database next.
    void completing(Host host) {
        if (!over && kinds.contains(Kind.CRASH_IN_INSTALLATION) && random.nextBoolean()) {
            happened.merge(Kind.CRASH_IN_INSTALLATION, 1, Integer::sum);
            host.failSoon(Fault.CRASH, 1 + random.nextInt(30));
        }
    }

    /// How often each of them befell anybody.
    Map<Kind, Integer> happened() {
        return Collections.unmodifiableMap(happened);
    }

    private void next() throws Exception {
        var kind = kinds.get(random.nextInt(kinds.size()));
        var up = faultTarget.hosts().stream().filter(Host::isUp).toList();
        if (up.isEmpty() || !befall(kind, up.get(random.nextInt(up.size())), up)) {
            return;
        }
        happened.merge(kind, 1, Integer::sum);
    }

    private boolean befall(Kind kind, Host host, List<Host> up) throws Exception {
        switch (kind) {
            case POWER -> host.losePower();
            case KILL -> host.kill();
            case CRASH_IN_WRITE -> host.failSoon(Fault.CRASH, 1 + random.nextInt(60));
            case DISK_ERROR -> host.failSoon(Fault.IO_ERROR, 1 + random.nextInt(60));
            case SHORT_WRITE -> host.failSoon(Fault.SHORT_WRITE, 1 + random.nextInt(60));
            case FAILED_SYNC -> host.failNextSync();
            case FULL_DISK -> host.fill(span(8_000));
            case READ_ERROR -> host.becomeUnreadable();
            case ROT -> {
                return rot(host, up);
            }
            case DATABASE_ROT -> host.tryRottenDatabase();
            case PAUSE -> host.pause(span(4_000));
            case STUCK_DISK -> host.stick(span(5_000));
            case SLOW_DISK -> host.slowDown(span(10_000));
            case NO_ROOM -> host.crowd(span(4_000));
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
            case CLOCK_JUMP -> host.clock.jump(span(40_000) - 20 * EventQueue.SECOND);
            case TRANSFER -> {
                return transfer(up);
            }
            case CUT_CLIENTS -> cutClients(host);
            case SLOW_CLIENTS -> {
                trace.add(host.name, "is reached slowly by clients");
                simEndpoints.to(host).slowDown(span(1_000));
            }
            case DEFRAGMENT -> operators.defragment(host);
            case CRASH_IN_DEFRAGMENT -> {
                operators.defragment(host);
                host.failInDefragmentation(1 + random.nextInt(40));
            }
            case ADD -> {
                return add(host, up);
            }
            case REMOVE -> {
                return remove(host, up);
            }
            case MOVE -> {
                return move(host, up);
            }
            case FALSE_ALARM -> {
                if (random.nextInt(3) != 0) {
                    return false; // while it lasts hardly anything else can happen
                }
                referenceLog.accuse(host.memberId());
                operators.accuse(host, host.memberId(), AlarmAction.ACTIVATE);
            }
            case STUMBLE, CRASH_IN_INSTALLATION, INTERRUPTED_CHANGE -> {
                return false; // these wait for their moment
            }
        }
        return true;
    }

    private long span(int mostMillis) {
        return (1 + random.nextInt(mostMillis)) * EventQueue.MILLISECOND;
    }

    private void unlessOver(long delayNanos, Runnable what) {
        eventQueue.in(delayNanos, () -> {
            if (!over) {
                what.run();
            }
        });
    }

    // ---- the network ----

    private void isolate(Host host) {
        trace.add(host.name, "is isolated");
        for (var other : faultTarget.hosts()) {
            if (other != host) {
                network.cut(host, other);
                network.cut(other, host);
            }
        }
    }

    /// Answers come later and later, and then nobody hears the leader any more. Those that are on their way by then
    /// keep it in the belief that it leads, for some seconds, in which another one does.
    private boolean outdate(List<Host> up) {
        var leader = up.stream().filter(Host::leads).findFirst().orElse(null);
        if (leader == null || faultTarget.hosts().size() == 1) {
            return false;
        }
        trace.add(leader.name, "hears the others later and later, and will be heard by nobody");
        var others = new ArrayList<>(faultTarget.hosts());
        others.remove(leader);
        int times = 6 + random.nextInt(4);
        for (int i = 0; i < times; i++) {
            long late = (i + 1) * LATER;
            unlessOver(i * LATER_EVERY, () -> others.forEach(other -> network.slowDown(other, leader, late)));
        }
        long cut = times * LATER_EVERY;
        unlessOver(cut, () -> others.forEach(other -> network.cut(leader, other)));
        eventQueue.in(
                cut + times * LATER + EventQueue.SECOND,
                () -> others.forEach(other -> {
                    network.mend(leader, other);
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
                trace.add(from.name, "reaches slowly", to.name);
                network.slowDown(from, to, span(600));
            }
        }
    }

    private void disturb() {
        trace.add("the network is disturbed");
        network.disturb(random.nextInt(200), random.nextInt(100), random.nextInt(300), random.nextInt(1000));
    }

    // ---- operators ----

    private boolean transfer(List<Host> up) {
        var leader = up.stream().filter(Host::leads).findFirst().orElse(null);
        if (leader == null) {
            return false;
        }
        operators.moveLeader(leader, up.get(random.nextInt(up.size())), _ -> {});
        return true;
    }

    /// Nobody changes the members of a cluster that is not well: etcd refuses that, too.
    private boolean isWell(List<Host> up) {
        return !changing
                && up.stream().filter(Host::isPublished).count()
                        == referenceLog.members().size()
                && faultTarget.hosts().stream().noneMatch(host -> !host.isUp() && !host.isGone());
    }

    private boolean add(Host through, List<Host> up) {
        if (!isWell(up) || referenceLog.members().size() > founders + 1) {
            return false;
        }
        changing();
        var added = faultTarget.another();
        boolean asLearner = Feature.LEARNERS.in(referenceLog.clusterVersion()) && random.nextInt(3) != 0;
        operators.add(through, added, asLearner, () -> {
            changing = false;
            addAgain(added);
        });
        return true;
    }

    /// Adds a learner before the faults begin, so that it meets many of them.
    void addLearner() {
        var up = faultTarget.hosts().stream().filter(Host::isUp).toList();
        if (isWell(up)) {
            changing();
            operators.add(up.get(random.nextInt(up.size())), faultTarget.another(), true, () -> changing = false);
        }
    }

    /// Another operator adds the same process as another member, and asks nobody whether that is wise. Only while
    /// it has not started: were it removed again before this counts, everybody would wait for one who never comes.
    private void addAgain(Host added) {
        var leader = faultTarget.hosts().stream()
                .filter(host -> host.leads() && !host.isPaused())
                .findFirst()
                .orElse(null);
        if (!over && leader != null && faultTarget.isToRun(added) && added.life() == 0) {
            var twin = Member.of(1 + random.nextLong(1L << 40), List.of(Host.peerUrl(added.name)), "");
            operators.reconfigure(leader, id -> Members.add(id, twin));
        }
    }

    /// Never from a pair: whoever is left could wait for the vote of the other one for ever.
    private boolean remove(Host through, List<Host> up) {
        var victim = up.get(random.nextInt(up.size()));
        boolean isLearner = referenceLog.learners().contains(victim.memberId());
        if (!isWell(up) || (!isLearner && referenceLog.voters().size() <= 3)) {
            return false;
        }
        changing();
        operators.remove(through, victim, () -> changing = false);
        return true;
    }

    /// A member moves to its other address, or back, or gets both.
    private boolean move(Host through, List<Host> up) {
        var member = up.get(random.nextInt(up.size()));
        // At 3.4 an update that races with the promotion marks the new voter as a learner again, as in etcd.
        boolean mayRace = faultTarget.mayHave(Feature.UPDATE_REPLACES_LEARNER_MARK)
                && referenceLog.learners().contains(member.memberId());
        if (!isWell(up) || mayRace) {
            return false;
        }
        changing();
        var one = Host.peerUrl(member.name);
        var other = Host.otherPeerUrl(member.name);
        var urls = List.of(List.of(one), List.of(other), List.of(one, other), List.of(other, one));
        operators.move(through, member, urls.get(random.nextInt(urls.size())), () -> changing = false);
        return true;
    }

    /// Requests the promotion of each learner through any member: now and then during the faults, and persistently
    /// afterwards.
    void promoteLearners() {
        eventQueue.in(EventQueue.SECOND / 2 + span(500), () -> {
            var serving = faultTarget.hosts().stream()
                    .filter(host -> host.services() != null)
                    .toList();
            if (!serving.isEmpty() && (over || random.nextInt(6) == 0)) {
                var through = serving.get(random.nextInt(serving.size()));
                referenceLog.learners().forEach(learner -> operators.promote(through, learner));
            }
            promoteLearners();
        });
    }

    private void changing() {
        changing = true;
        eventQueue.in(10 * EventQueue.SECOND, () -> changing = false);
    }

    /// Takes back what is said of members, again and again: what was said amid troubles may enter the log long
    /// after them.
    void clearNames() {
        eventQueue.in(EventQueue.SECOND / 2 + span(500), () -> {
            var serving = faultTarget.hosts().stream()
                    .filter(host -> host.services() != null)
                    .toList();
            if (!serving.isEmpty()) {
                var through = serving.get(random.nextInt(serving.size()));
                referenceLog.suspects().forEach(member -> operators.accuse(through, member, AlarmAction.DEACTIVATE));
            }
            clearNames();
        });
    }

    // ---- damage ----

    /// Only befalls one of three or more that are all well: without it there still is a quorum.
    private boolean rot(Host host, List<Host> up) throws IOException {
        if (!isWell(up) || referenceLog.voters().size() < 3) {
            return false;
        }
        changing();
        host.rot();
        return true;
    }

    /// Operators give up a member, and let a new one take its place.
    void replace(Host lost) {
        changing = true;
        replace(lost, faultTarget.another());
    }

    private void replace(Host lost, Host successor) {
        var up = faultTarget.hosts().stream().filter(Host::isUp).toList();
        boolean removed = !referenceLog.members().contains(lost.memberId());
        if (removed && faultTarget.isToRun(successor)) {
            changing = false;
            return;
        }
        if (!up.isEmpty()) {
            var through = up.get(random.nextInt(up.size()));
            if (removed) {
                operators.add(through, successor, false, () -> {});
            } else {
                operators.remove(through, lost, () -> {});
            }
        }
        eventQueue.in(3 * EventQueue.SECOND, () -> replace(lost, successor));
    }

    // ---- clients ----

    private void cutClients(Host host) {
        trace.add(host.name, "is cut off from clients");
        simEndpoints.to(host).cut();
        eventQueue.in(span(5_000), () -> simEndpoints.to(host).heal());
    }
}
