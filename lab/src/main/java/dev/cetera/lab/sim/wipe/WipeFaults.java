package dev.cetera.lab.sim.wipe;

import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.api.etcdserverpb.MemberPromoteRequest;
import dev.cetera.api.etcdserverpb.MemberRemoveRequest;
import dev.cetera.cluster.Member;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.node.Callback;
import dev.cetera.version.Feature;
import java.io.IOException;
import java.util.List;

/// Injects the faults of a [WipeSimulation]. Besides single faults, it plays the two sequences in which an emptied
/// member does harm, because chance seldom finds them. Confined to the simulation thread.
final class WipeFaults {
    private static final int MAX_PROCESSES = 7;

    private final WipeCluster cluster;
    private final boolean wipes;
    private final boolean changesMembers;
    private boolean stopped;

    /// Whether the next leader is paused before its first message arrives.
    private boolean deposesNextLeader;

    WipeFaults(WipeCluster cluster, boolean wipes, boolean changesMembers) {
        this.cluster = cluster;
        this.wipes = wipes;
        this.changesMembers = changesMembers;
        cluster.onElection(this::onElected);
    }

    void start() {
        after(cluster.within(3_000), this::injectNext);
    }

    void stop() {
        stopped = true;
        cluster.network.heal();
        cluster.hosts().forEach(Host::heal);
    }

    private void after(long nanos, EventQueue.Action action) {
        cluster.eventQueue.schedule(nanos, () -> {
            if (!stopped) {
                action.run();
            }
        });
    }

    private void injectNext() throws Exception {
        var victim = cluster.pickRandom(cluster.currentProcesses());
        long pause = cluster.within(3_000);
        switch (cluster.random.nextInt(12)) {
            case 0 -> victim.stopFor(cluster.within(5_000));
            case 1 -> cluster.currentProcesses().forEach(process -> process.stopFor(cluster.within(2_000)));
            case 2 -> isolate(victim, cluster.within(4_000));
            case 3 -> cluster.network.setFaultRates(cluster.random.nextInt(3) * 30, 20, 20, 300);
            case 4 -> wipe(victim, cluster.within(3_000));
            case 5, 6 -> {
                changeMembers(victim);
                after(cluster.within(cluster.oneIn(2) ? 10 : 2_000), () -> wipe(victim, cluster.within(2_000)));
            }
            case 7, 8 -> {
                loseDiskBesideLaggingMembers();
                pause += 8 * EventQueue.SECOND;
            }
            case 9 -> returnFromEtcd(cluster.oneIn(2) ? List.of(victim) : cluster.currentProcesses());
            case 10 -> wipeFirstMember();
            default -> {
                deposesNextLeader = true;
                cluster.leader().ifPresent(leader -> leader.stopFor(0));
                pause += 12 * EventQueue.SECOND;
            }
        }
        RecoveryProbe.run(cluster, victim);
        after(pause, this::injectNext);
    }

    private boolean wipe(WipeProcess victim, long downNanos) throws Exception {
        if (!wipes) {
            return false;
        }
        if (!cluster.mayWipe(victim)) {
            cluster.record(victim, "SPARED");
            return false;
        }
        victim.wipe(downNanos);
        after(downNanos + cluster.within(1_000), () -> RecoveryProbe.run(cluster, victim));
        return true;
    }

    private void returnFromEtcd(List<WipeProcess> processes) throws IOException {
        for (var process : processes) {
            if (process.isServing()) {
                process.returnFromEtcd(cluster.within(2_000));
            }
        }
    }

    /// It may be the only initial member, and may return before the others reach it.
    private void wipeFirstMember() throws Exception {
        var first = cluster.processes.getFirst();
        long downNanos = cluster.within(2_000);
        if (cluster.currentProcesses().contains(first) && wipe(first, downNanos) && cluster.oneIn(2)) {
            isolate(first, downNanos + cluster.within(3_000));
        }
    }

    private void isolate(WipeProcess victim, long nanos) {
        for (var other : cluster.hosts()) {
            cluster.network.cut(victim.host, other);
            cluster.network.cut(other, victim.host);
            after(nanos, () -> {
                cluster.network.reconnect(victim.host, other);
                cluster.network.reconnect(other, victim.host);
            });
        }
    }

    /// A minority misses some writes. It then meets an emptied member, while those that have the writes are down.
    private void loseDiskBesideLaggingMembers() {
        var processes = cluster.shuffledProcesses();
        var lagging = processes.subList(0, (processes.size() - 1) / 2);
        var others = processes.subList(lagging.size(), processes.size());
        long lagNanos = EventQueue.SECOND + cluster.within(2_000);
        lagging.forEach(process -> process.stopFor(lagNanos + cluster.within(1_000)));
        after(lagNanos, () -> {
            for (var process : others) {
                boolean isChosen = process == others.getFirst() || cluster.oneIn(3);
                if (isChosen && wipe(process, cluster.within(1_000))) {
                    cluster.record(process, "WIPE_BESIDE_LAGGING");
                } else {
                    process.stopFor(5 * EventQueue.SECOND);
                }
            }
        });
    }

    /// A leader is paused before any member has acknowledged an entry to it, and the others elect a successor. It then
    /// meets an emptied member, while the others are cut off.
    private void onElected(WipeProcess leader) {
        if (!deposesNextLeader || stopped) {
            return;
        }
        deposesNextLeader = false;
        long pauseNanos = 5 * EventQueue.SECOND;
        // No message of the successor may wait for it.
        long wipeNanos = pauseNanos - 500 * EventQueue.MILLISECOND;
        isolate(leader, wipeNanos);
        leader.host.scheduler.pause(pauseNanos);
        after(wipeNanos, () -> {
            var others = cluster.shuffledProcesses();
            others.remove(leader);
            if (!others.isEmpty() && wipe(others.getFirst(), cluster.within(400))) {
                cluster.record(leader, "WIPE_BESIDE_DEPOSED");
                others.stream().skip(1).forEach(other -> isolate(other, 5 * EventQueue.SECOND));
            }
        });
    }

    /// Promotes a learner, removes the victim or adds a member. An operator removes no member while one is emptied.
    private void changeMembers(WipeProcess victim) {
        var leader = cluster.leader().filter(WipeProcess::isServing).orElse(null);
        if (!changesMembers || leader == null) {
            return;
        }
        var host = leader.host;
        List<Member> members = host.state().membership().members();
        var learner = members.stream().filter(Member::learner).findFirst();
        if (learner.isPresent()) {
            var request = MemberPromoteRequest.newBuilder().setID(learner.get().id());
            send(host, "PROMOTE", () -> host.node().memberPromote(request.build(), null, Callback.noop()));
        } else if (members.size() > 3 && cluster.processes.stream().noneMatch(WipeProcess::isEmptied)) {
            var request = MemberRemoveRequest.newBuilder().setID(victim.host.memberId());
            send(host, "REMOVE", () -> host.node().memberRemove(request.build(), Callback.noop()));
        } else if (cluster.processes.size() < MAX_PROCESSES
                && cluster.processes.stream().noneMatch(WipeProcess::isEmptied)) {
            var added = cluster.addProcess();
            var request = MemberAddRequest.newBuilder()
                    .addPeerURLs(Host.peerUrl(added.host.name))
                    .setIsLearner(Feature.LEARNERS.in(cluster.release) && cluster.oneIn(2));
            send(host, "ADD", () -> host.node().memberAdd(request.build(), Callback.noop()));
            added.startAt(cluster.now() + cluster.within(2_000));
        }
    }

    private void send(Host host, String event, EventQueue.Action request) {
        cluster.record(host, event);
        host.schedule(host.incarnation(), 0, request);
    }
}
