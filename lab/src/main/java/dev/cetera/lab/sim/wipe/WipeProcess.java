package dev.cetera.lab.sim.wipe;

import dev.cetera.cluster.Member;
import dev.cetera.config.Clustering;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.sim.event.EventQueue;
import dev.cetera.lab.sim.event.MemberClock;
import dev.cetera.lab.sim.host.BitFlips;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.network.SimPeerClient;
import dev.cetera.lab.sim.reference.LogView;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.node.StartException;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.recovery.LogStatus;
import dev.cetera.wal.Wal;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/// Runs a host as a service manager does, and tracks what its disk holds. Confined to the simulation thread.
final class WipeProcess implements Host.Environment {
    private static final int MAX_RESTART_MILLIS = 1_500;

    final Host host;

    private final WipeCluster cluster;
    private final boolean isInitial;
    private Clustering clustering = Clustering.DEFAULTS;
    private String initialCluster;
    private long downUntil;

    /// Whether it has ever voted for another member, led or acknowledged an entry.
    private boolean hasCounted;

    /// Whether it has lost such a past, and has not served since.
    private boolean isEmptied;

    /// Whether its disk has an entry of a leader.
    private boolean hasLog;

    /// Whether its disk began with a restore.
    private boolean isRestored;

    /// Whether it has bootstrapped again with its empty disk, beside the members that had joined it.
    private boolean isSecondCluster;

    /// The member list that its disk had last.
    private List<Member> members = List.of();

    /// By ID, the end of its log when it first listed that member's client URLs.
    private final Map<Long, Long> listedAt = new HashMap<>();

    /// The IDs that it lists with client URLs also after a power loss.
    private final Set<Long> durablyListed = new HashSet<>();

    WipeProcess(WipeCluster cluster, String name, boolean isInitial) {
        this.cluster = cluster;
        this.isInitial = isInitial;
        this.initialCluster = cluster.initialCluster();
        this.host = new Host(
                name,
                clientUrl -> cluster.config(name, clientUrl, initialCluster, clustering),
                new MemberClock(cluster.eventQueue, MemberClock.NOMINAL_RATE + cluster.random.nextInt(10_000) - 5_000),
                this,
                LogView.Listener.NONE,
                UnaryOperator.identity(),
                cluster.limits,
                new BitFlips(),
                cluster.eventQueue,
                cluster.trace,
                cluster.childRandom());
    }

    @Override
    public String toString() {
        return host.name;
    }

    boolean isServing() {
        return host.isUp() && host.isPublished() && !isSecondCluster;
    }

    boolean hasCounted() {
        return hasCounted;
    }

    boolean isEmptied() {
        return isEmptied;
    }

    boolean hasLog() {
        return hasLog;
    }

    boolean hasData() {
        return hasLog || isRestored;
    }

    boolean isSecondCluster() {
        return isSecondCluster;
    }

    boolean hasStoredItsLoss() {
        return LogStatus.State.read(host.disk(), host.config().memberDir()) == LogStatus.State.LOST;
    }

    List<Member> members() {
        return members;
    }

    boolean durablyLists(long id) {
        return durablyListed.contains(id);
    }

    boolean is(Member member) {
        return member.peerUrls().contains(Host.peerUrl(host.name));
    }

    void onCounted() {
        hasCounted = true;
    }

    /// Starts the member at a time, or keeps it down until then if it is stopped.
    void startAt(long nanos) {
        downUntil = nanos;
        cluster.eventQueue.scheduleAt(nanos, this::start);
    }

    void stopFor(long nanos) {
        startAt(cluster.now() + nanos);
        if (cluster.oneIn(2)) {
            host.losePower();
        } else {
            host.kill();
        }
    }

    /// Replaces the disk. In a restored cluster, an initial member's may be restored again.
    void wipe(long downNanos) throws Exception {
        cluster.record(this, hasCounted ? "WIPE" : "WIPE_UNUSED");
        isEmptied |= hasCounted;
        hasLog = false;
        isSecondCluster = false;
        members = List.of();
        listedAt.clear();
        durablyListed.clear();
        startAt(cluster.now() + downNanos);
        if (cluster.origin == WipeCluster.Origin.RESTORE && isInitial && !(isEmptied && cluster.oneIn(3))) {
            cluster.record(this, isEmptied ? "RESTORED_AGAIN" : "RESTORED");
            restore();
        } else {
            isRestored = false;
            host.replaceDisk(new FakeDisk(cluster.random.nextLong()));
        }
    }

    void restore() throws Exception {
        isRestored = true;
        initialCluster = cluster.initialCluster();
        host.replaceDisk(OtherPrograms.restore(host.config(), cluster.random.nextLong()));
    }

    /// Stops a member that serves, and leaves its directory as if etcd had run it since a start without a quorum.
    void returnFromEtcd(long downNanos) throws IOException {
        startAt(cluster.now() + downNanos);
        host.kill();
        var disk = host.disk().copy();
        if (OtherPrograms.leaveAsEtcd(disk, cluster.oneIn(2) ? LogStatus.State.NEW : LogStatus.State.LOST)) {
            cluster.record(this, "RUN_OF_ETCD");
            host.replaceDisk(disk);
        }
    }

    /// Starts the stopped member with `--force-new-cluster`, or without it.
    boolean startNow(boolean forced) throws Exception {
        clustering = clustering.withRestart(forced ? Clustering.Restart.ALONE : Clustering.Restart.AS_MEMBER);
        return host.start();
    }

    /// An operator gives an initial member either its original flags or those of `member add`.
    private void start() throws Exception {
        if (host.isUp() || cluster.now() < downUntil) {
            return;
        }
        boolean isSole = cluster.origin == WipeCluster.Origin.SOLE_MEMBER;
        boolean joins = !isInitial || (isEmptied && cluster.oneIn(isSole ? 8 : 2));
        clustering = clustering.withBeginning(joins ? Clustering.Beginning.JOIN : Clustering.Beginning.FOUND);
        initialCluster = joins ? cluster.currentCluster() : cluster.initialCluster();
        boolean bootstrapsAlone = isSole && isEmptied && !joins && !Wal.exists(host.disk(), Host.WAL_DIR);
        isSecondCluster |= bootstrapsAlone;
        if (bootstrapsAlone) {
            isSecondCluster = host.start() && !hasStoredItsLoss();
            cluster.record(this, isSecondCluster ? "SECOND_BOOTSTRAP" : "CALLED_AT_START");
        } else {
            var _ = host.start();
        }
    }

    @Override
    public RaftTransport transport(Host started) {
        return cluster.network.newTransport(started);
    }

    @Override
    public PeerClient peerClient(Host started) {
        return new SimPeerClient(started, cluster.network);
    }

    @Override
    public void onStep(Host stepped) {
        var state = host.state();
        if (isSecondCluster) {
            ReferenceLog.check(
                    state.membership().members().size() <= 1
                            && Set.of(0L, state.memberId())
                                    .contains(state.status().leader()),
                    () -> this + " has bootstrapped again, and follows its former cluster");
            return;
        }
        hasLog |= state.recoverableTerm() > 1;
        if (state.membership().members().size() > 0
                && state.appliedIndex() >= state.status().commit()) {
            members = state.membership().members();
            cluster.onApplied(state.appliedIndex(), members);
        }
        for (var member : state.membership().members()) {
            // The commit index becomes durable with a later entry.
            if (member.hasRun()
                    && state.appliedIndex()
                            > listedAt.computeIfAbsent(
                                            member.id(), _ -> state.status().lastIndex())
                                    + 1) {
                durablyListed.add(member.id());
            }
        }
        if (host.isLeader()) {
            cluster.onLeading(this);
        }
    }

    @Override
    public void onServing(Host serving) {
        if (isSecondCluster) {
            return;
        }
        if (isEmptied) {
            cluster.record(this, "CAUGHT_UP");
        }
        isEmptied = false;
    }

    @Override
    public void onStopped(Host stopped) {
        cluster.eventQueue.schedule(cluster.random.nextInt(MAX_RESTART_MILLIS) * EventQueue.MILLISECOND, this::start);
    }

    @Override
    public void onKilled(Host killed) {
        cluster.network.onProcessEnded(killed, cluster.hosts());
    }

    /// As with etcd, an emptied member exits if a peer reports its past at the start, or if the leader remembers it.
    @Override
    public boolean isRepairable(Host failed, Throwable failure) {
        var message = String.valueOf(failure.getMessage());
        if (isSecondCluster && message.contains("second cluster")) {
            cluster.eventQueue.schedule(0, () -> {
                if (isSecondCluster) {
                    cluster.record(this, "SECOND_CLUSTER_STOPPED");
                    wipe(cluster.within(1_000));
                }
            });
        }
        boolean lostLog = message.contains("raft log was lost");
        if (lostLog) {
            cluster.onLostLog();
        }
        return failure instanceof StartException && (isEmptied || !lostLog);
    }

    @Override
    public AssertionError violation(String message) {
        return ReferenceLog.violation(message);
    }
}
