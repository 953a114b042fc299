package dev.cetera.lab.sim.wipe;

import dev.cetera.api.etcdserverpb.MemberAddRequest;
import dev.cetera.cluster.Member;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.lab.history.History;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.Report;
import dev.cetera.lab.sim.event.SimulationFailure;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.Callback;
import dev.cetera.raft.EntryType;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// Simulates members without autopilot from one seed, from their bootstrap on, while [WipeFaults] destroys their disks.
/// When the faults end, the cluster must serve. A recovery with `--force-new-cluster` ends the run. Confined to one
/// thread.
public final class WipeSimulation {
    private static final int TRACE_TAIL_LINES = 150;
    private static final long RECOVERY_LIMIT = 90 * EventQueue.SECOND;

    /// More than the writes of a run whose outcome is unknown, and whose revisions a watcher may have seen.
    private static final long MAX_UNKNOWN_WRITES = 10_000;

    /// Later than the end of any run.
    private static final long FOREVER = 3_600 * EventQueue.SECOND;

    private final WipeCluster cluster;
    private final WipeClients clients;
    private final int size;

    private WipeSimulation(long seed, int members, Trace.Reader reader) {
        this.size = Math.max(2, members);
        this.cluster = new WipeCluster(seed, size, reader);
        this.clients = new WipeClients(cluster);
    }

    /// Runs one seed.
    ///
    /// @param members the number of members before the faults; 1 stands for 2
    /// @throws SimulationFailure if a guarantee is violated
    public static Report run(long seed, int members) {
        return run(seed, members, Trace.Reader.NONE);
    }

    static Report run(long seed, int members, Trace.Reader reader) {
        var simulation = new WipeSimulation(seed, members, reader);
        try {
            return simulation.run();
        } catch (Exception | Error e) {
            throw new SimulationFailure(
                    seed, members, replayReader -> run(seed, members, replayReader), e, simulation.artifacts());
        } finally {
            simulation.cluster.hosts().forEach(host -> host.scheduler.finishBackgroundWork());
        }
    }

    private Report run() throws Exception {
        boolean keepsDisks = cluster.oneIn(4);
        boolean endsInBootstrap = keepsDisks && cluster.origin != WipeCluster.Origin.SOLE_MEMBER && !cluster.oneIn(3);
        var faults = new WipeFaults(cluster, !keepsDisks, !endsInBootstrap && cluster.oneIn(2));
        if (cluster.origin == WipeCluster.Origin.RESTORE) {
            for (var process : cluster.processes) {
                process.restore();
            }
        }
        cluster.processes.forEach(process -> process.startAt(cluster.within(cluster.oneIn(5) ? 10_000 : 300)));
        clients.start();
        while (cluster.processes.size() < size) {
            addMember();
        }
        faults.start();
        if (endsInBootstrap) {
            interruptBootstrap();
        } else {
            runFor(20 * EventQueue.SECOND + cluster.within(30_000));
        }
        cluster.trace.add("the faults end");
        faults.stop();
        var absent = endsInBootstrap ? randomMinority() : List.<WipeProcess>of();
        cluster.processes.stream().filter(process -> !absent.contains(process)).forEach(this::startSoon);
        awaitService(absent);
        absent.forEach(this::startSoon);
        awaitService(List.of());
        recover();
        return cluster.counts.report(cluster.trace.hash());
    }

    private void runFor(long nanos) throws Exception {
        cluster.eventQueue.runUntil(cluster.now() + nanos);
    }

    /// Adds a voter, and waits until it serves. A cluster refuses that in the first seconds of its connections.
    private void addMember() throws Exception {
        awaitService(List.of());
        runFor(6 * EventQueue.SECOND);
        var added = cluster.addProcess();
        var host = cluster.leader().orElseThrow().host;
        var request = MemberAddRequest.newBuilder().addPeerURLs(Host.peerUrl(added.host.name));
        host.schedule(host.incarnation(), 0, () -> host.node().memberAdd(request.build(), Callback.noop()));
        added.startAt(cluster.now() + 500 * EventQueue.MILLISECOND);
        awaitService(List.of());
    }

    private void startSoon(WipeProcess process) {
        process.startAt(cluster.now() + cluster.within(500));
    }

    /// Stops all members shortly after the first election, when some have yet to learn whether they have run before.
    private void interruptBootstrap() throws Exception {
        for (long end = cluster.now() + RECOVERY_LIMIT; cluster.leader().isEmpty() && cluster.now() < end; ) {
            runFor(EventQueue.MILLISECOND);
        }
        runFor(cluster.within(cluster.oneIn(2) ? 20 : 1_000));
        cluster.record("cluster", "BOOTSTRAP_INTERRUPTED");
        cluster.processes.forEach(process -> process.stopFor(FOREVER));
    }

    private List<WipeProcess> randomMinority() {
        var processes = cluster.shuffledProcesses();
        return processes.subList(0, (processes.size() - 1) / 2);
    }

    /// Waits until every other member serves and each voter has accepted a write, and checks their stores.
    private void awaitService(List<WipeProcess> absent) throws Exception {
        long sinceNanos = cluster.now();
        while (true) {
            runFor(EventQueue.SECOND);
            var waiting = cluster.currentProcesses().stream()
                    .filter(process -> !absent.contains(process) && !serves(process, sinceNanos))
                    .toList();
            if (waiting.isEmpty()) {
                break;
            }
            ReferenceLog.check(
                    cluster.now() - sinceNanos < RECOVERY_LIMIT,
                    () -> cluster.leader().isEmpty() ? "no leader is elected" : waiting + " do not catch up");
            if (cluster.leaderRemembersLostLog() && cluster.oneIn(3)) {
                cluster.leader().ifPresent(leader -> leader.stopFor(0));
            }
        }
        for (var process : cluster.currentProcesses()) {
            if (process.isServing()) {
                clients.checkStore(process.host);
            }
        }
    }

    private boolean serves(WipeProcess process, long sinceNanos) {
        return process.isServing()
                && (clients.hasWrittenSince(process, sinceNanos)
                        || cluster.members().stream().filter(process::is).anyMatch(Member::learner));
    }

    /// Stops all members during writes, and recovers one. It may have been cut off as the leader, and then has copies
    /// of writes that the others have proposed again.
    private void recover() throws Exception {
        var survivor = cluster.pickRandom(cluster.currentProcesses());
        var host = survivor.host;
        if (cluster.oneIn(2)) {
            cluster.currentProcesses().forEach(clients::write);
            runFor(cluster.within(4));
            cluster.hosts().forEach(other -> cluster.network.cut(host, other));
            runFor(cluster.within(4_000));
        }
        cluster.currentProcesses().forEach(clients::write);
        runFor(cluster.within(10));
        clients.stop();
        if (!host.isUp()) {
            return;
        }
        boolean hasOtherVoter = host.state().confState().voters().stream().anyMatch(id -> id != host.memberId());
        var loggedKeys = loggedKeys(host);
        cluster.processes.forEach(process -> process.startAt(FOREVER));
        cluster.hosts().forEach(Host::kill);
        runFor(0);
        if (cluster.oneIn(2)) {
            host.faults.armDiskFault(Fault.CRASH, 1 + cluster.random.nextInt(100));
            cluster.record(survivor, survivor.startNow(true) ? "RECOVERY" : "CRASH_IN_RECOVERY");
            host.kill();
        }
        ReferenceLog.check(survivor.startNow(true), () -> survivor + " does not recover");
        runFor(5 * EventQueue.SECOND);
        ReferenceLog.check(survivor.isServing(), () -> survivor + " does not serve after its recovery");
        clients.checkStore(host, loggedKeys);
        ReferenceLog.check(
                !hasOtherVoter || host.node().revision() > clients.highestRevision() + MAX_UNKNOWN_WRITES,
                () -> survivor + " gives revisions twice after its recovery");
    }

    /// Returns the keys that the entries in a member's WAL write, up to the first uncommitted change of members.
    private List<String> loggedKeys(Host host) throws Exception {
        var keys = new ArrayList<String>();
        var log = host.log();
        log.readNewRecords();
        for (long index = log.baseIndex() + 1; index <= log.lastIndex(); index++) {
            var entry = log.entry(index);
            boolean isCommitted = index <= log.hardState().commit();
            if (entry == null || (entry.type() != EntryType.NORMAL && !isCommitted)) {
                break;
            }
            var put = log.putAt(index);
            if (put != null) {
                keys.add(put.getKey().toStringUtf8());
                cluster.counts.add("wipe", "uncommitted writes kept", isCommitted ? 0 : 1);
            }
        }
        return keys;
    }

    private SimulationFailure.Artifacts artifacts() {
        var disks = new TreeMap<String, FakeDisk>();
        cluster.hosts().forEach(host -> disks.put(host.name, host.disk()));
        var noHistory = new History(List.of(), List.of(), false, disks.size());
        return new SimulationFailure.Artifacts(
                cluster.trace.tail(TRACE_TAIL_LINES), noHistory, disks, cluster.trace.hash());
    }
}
