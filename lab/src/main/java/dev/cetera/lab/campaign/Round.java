package dev.cetera.lab.campaign;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.disk.Disk;
import dev.cetera.lab.check.ReplicaConsistency;
import dev.cetera.lab.check.TimeTolerance;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.history.History;
import dev.cetera.lab.proxy.Network;
import dev.cetera.lab.workload.DurationRange;
import dev.cetera.lab.workload.Profile;
import dev.cetera.lab.workload.Workload;
import dev.cetera.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One cluster from its founding to its end: clients use it without pause while everything fails; then all is
/// well again, and everything must get done; then what the clients were told and what the members hold is held
/// against the promises.
///
/// Confined to the thread that runs it, which is the one that strikes processes and machines; [NetworkFaultInjector]
/// troubles the network meanwhile.
final class Round {
    /// Snapshots and log compaction are part of the trial.
    private static final int SNAPSHOT_COUNT = 1000;

    private static final Duration CALL = Duration.ofSeconds(5);

    /// In which a member that has nothing to do writes down what it has applied; etcd and ours do ten times a
    /// second.
    private static final long COMMIT_MILLIS = 1000;

    /// Clocks of processes on one machine run alike. They share its processors, too, with all that runs here:
    /// what a leader does in time may come late.
    private static final double CLOCK_RATE = 0.02;

    private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(15);

    /// How long clients go on when all is well again. Members answer every call, if only to say that its time is
    /// over; one that is forgotten stays open, and is noticed.
    private static final long PEACE_MILLIS = 5000;

    private static final long STATUS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final ByteString LAST_KEY = ByteString.copyFromUtf8("the end");

    private final Settings settings;
    private final Path directory;
    /// Of the faults; the clients have their own, so that neither's plan depends on the other's.
    private final Random random;

    private final Random clientsRandom;
    private final Network network = new Network();
    private final EventLog eventLog;
    private final Consumer<String> status;
    private final Map<Member, SmallDisk> disks = new HashMap<>();
    private final Map<Member, FakeTimeClock> clocks = new HashMap<>();
    private @Nullable History history;

    private Round(Settings settings, long seed, Path directory, Consumer<String> say, Consumer<String> status)
            throws IOException {
        this.settings = settings;
        this.directory = directory;
        this.random = new Random(seed);
        this.clientsRandom = new Random(~seed);
        this.status = status;
        this.eventLog = new EventLog(directory.resolve("events.txt"), System.nanoTime(), say);
    }

    /// Gives back what was seen, or throws an [AssertionError] that says which promise was broken, or what else
    /// went wrong; then all that shows it is in `directory`. Meanwhile `say` gets a line for each event, and
    /// `status` twice a second what is going on.
    static CampaignStats run(
            Settings settings, long seed, Path directory, Consumer<String> say, Consumer<String> status)
            throws IOException, InterruptedException {
        var round = new Round(settings, seed, directory, say, status);
        try (Network _ = round.network) {
            return round.run();
        } catch (IOException | RuntimeException | Error broken) {
            awaitEndAfterCtrlC();
            round.eventLog.note(broken.toString());
            round.eventLog.note("to try it again: " + settings.again(seed));
            round.keepEvidence(broken);
            throw broken instanceof AssertionError promise ? promise : new AssertionError(broken.toString(), broken);
        } finally {
            round.eventLog.close();
            round.disks.values().forEach(SmallDisk::close);
        }
    }

    /// Ctrl-C ends the members, too, and that breaks no promise: whoever notices it then waits for the end of this
    /// JVM. One that is about to end takes no more hooks.
    private static void awaitEndAfterCtrlC() throws InterruptedException {
        try {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {}));
        } catch (IllegalStateException ending) {
            TimeUnit.DAYS.sleep(1);
        }
    }

    /// As far as there is room for it: what was wrong is told in any case.
    private void keepEvidence(Throwable broken) {
        try {
            new FailureArtifacts(directory).keep(broken, history);
            for (SmallDisk disk : disks.values()) {
                disk.keep();
            }
        } catch (IOException e) {
            eventLog.note("not all that shows it could be kept: " + e);
        }
    }

    private CampaignStats run() throws IOException, InterruptedException {
        List<String> flags = List.of(
                "--snapshot-count=" + SNAPSHOT_COUNT,
                "--election-timeout=" + settings.electionMillis(),
                "--heartbeat-interval=" + settings.electionMillis() / 10);
        try (Cluster cluster = Cluster.behind(network, directory, settings.members(), flags)) {
            Map<Member, Program> programs = equip(cluster);
            long begin = System.nanoTime();
            cluster.start(cluster.members().stream().map(programs::get).toList());
            int startMillis = Math.toIntExact((System.nanoTime() - begin) / 1_000_000);
            cluster.introduce(network);
            try (LeaderMonitor leaderMonitor = LeaderMonitor.over(cluster.members());
                    LiveScheduler stage = new LiveScheduler();
                    LiveEndpoints doors = new LiveEndpoints(cluster.members(), stage.executor())) {
                var workload = new Workload(stage, doors, profile(), clientsRandom);
                var faultCluster =
                        new FaultCluster(cluster, network, leaderMonitor, eventLog, random, programs, startMillis);
                return run(faultCluster, stage, workload);
            }
        }
    }

    private CampaignStats run(FaultCluster faultCluster, LiveScheduler stage, Workload workload)
            throws IOException, InterruptedException {
        var compactor = new Compactor(faultCluster.watchman()::revision, random);
        stage.in(0, workload::begin);
        stage.in(STATUS_NANOS, () -> beat(stage, workload, 0));
        try {
            trouble(faultCluster, compactor);
            heal(faultCluster);
            history = settled(stage, workload, compactor);
        } finally {
            if (history == null) {
                history = compactor.into(stage.ask(() -> workload.history(false, settings.members())));
            }
        }
        var timeTolerance = new TimeTolerance(
                CLOCK_RATE, OVERDUE_NANOS, faultCluster.watchman().upheavals());
        eventLog.note("comparing the members");
        var _ = faultCluster.cluster().awaitSame();
        int compared = compared(faultCluster);
        if (settings.leavings() == Settings.FileRetention.KEPT) {
            new FailureArtifacts(directory).keep(history);
        }
        eventLog.note("checking " + history.operations().size() + " calls");
        return new HistoryEvaluation(settings, history, timeTolerance)
                .tale(
                        stage.ask(workload::tally),
                        eventLog.faults(),
                        faultCluster.watchman().elections(),
                        compared,
                        snapshots(faultCluster.cluster()));
    }

    /// Half of all clusters or so have small disks, and half have clocks of their own, where that can be.
    private Map<Member, Program> equip(Cluster cluster) throws IOException, InterruptedException {
        boolean small = random.nextBoolean() && settings.means().contains(Settings.Capability.DISKS);
        boolean timed = random.nextBoolean() && settings.means().contains(Settings.Capability.CLOCKS);
        Path library = timed ? FakeTimeClock.library() : null;
        var programs = new HashMap<Member, Program>();
        for (Member member : cluster.members()) {
            programs.put(member, settings.program());
            if (small) {
                disks.put(member, SmallDisk.mount(member.dataDir()));
            }
            if (library != null) {
                FakeTimeClock fakeTimeClock = new FakeTimeClock(library, directory.resolve(member.name() + ".clock"));
                clocks.put(member, fakeTimeClock);
                programs.put(member, fakeTimeClock.of(settings.program()));
            }
        }
        return programs;
    }

    private Profile profile() {
        Profile usual = Profile.usual(clientsRandom).withOperators();
        // Real time is dear: more is done in less of it than in the simulator.
        var dense = new Profile(
                usual.clients() + 2,
                usual.watchers(),
                usual.watchStreams(),
                usual.keys(),
                usual.counters(),
                usual.leases(),
                DurationRange.ofMillis(1, 20 + clientsRandom.nextInt(100)),
                DurationRange.ofMillis(100, 6000),
                usual.largestValue(),
                usual.leastTtl(),
                usual.mostTtl(),
                usual.shares(),
                Profile.Progress.BOOKMARK);
        return isCetera() ? dense : dense.forEtcd();
    }

    private boolean isCetera() {
        return settings.program().name().equals("cetera");
    }

    /// In the clients' thread.
    private void beat(LiveScheduler stage, Workload workload, int before) {
        var total = workload.tally().total();
        int calls = total.answered() + total.refused() + total.unknown();
        int faults =
                eventLog.faults().values().stream().mapToInt(Integer::intValue).sum();
        status.accept(String.format(
                "%d faults, %,d calls, %,d/s  %s", faults, calls, 2 * (calls - before), eventLog.current()));
        stage.in(STATUS_NANOS, () -> beat(stage, workload, calls));
    }

    private void trouble(FaultCluster faultCluster, Compactor compactor) throws IOException, InterruptedException {
        var faults = new ArrayList<Fault>(new ProcessFaults(faultCluster, compactor, settings.electionMillis()).all());
        faults.addAll(new SnapshotFaults(faultCluster).all());
        faults.addAll(new DiskFaults(faultCluster, disks).all());
        faults.addAll(new ClockFaults(faultCluster, clocks).all());
        // Something to lose.
        faultCluster.anyWhile(2000);
        long begin = System.nanoTime();
        try (var _ = new NetworkFaultInjector(
                faultCluster, eventLog, new Random(random.nextLong()), settings.electionMillis())) {
            while (System.nanoTime() - begin < settings.round().toNanos()) {
                // Who has ended since the last fault is no victim of the next one.
                faultCluster.revive();
                Fault fault = Fault.any(faults, random);
                eventLog.begins(fault.name());
                fault.deed().happen();
                eventLog.ends(fault.name());
                if (random.nextInt(4) > 0) {
                    // On a busy machine members take a while to come up: most faults are to strike them later than
                    // that.
                    var _ = faultCluster.becomesHealthy(RECOVERY_NANOS);
                }
                faultCluster.anyWhile(3000);
            }
        }
    }

    /// No more troubles; everybody is there again, and serves.
    private void heal(FaultCluster faultCluster) throws IOException, InterruptedException {
        eventLog.note("all is well again");
        faultCluster.revive();
        Cluster cluster = faultCluster.cluster();
        for (Member member : cluster.members()) {
            member.awaitHealthy(Cluster.PATIENCE);
        }
        cluster.eventually("no alarm is raised", () -> {
            DiskFaults.disarm(cluster.direct(cluster.leader()));
            return true;
        });
        // So that the clients see it healthy, too.
        TimeUnit.SECONDS.sleep(1);
    }

    /// Lets everything that is under way end, and gives back the history of all.
    private History settled(LiveScheduler stage, Workload workload, Compactor compactor) throws InterruptedException {
        stage.in(0, workload::goOnInPeace);
        TimeUnit.MILLISECONDS.sleep(PEACE_MILLIS);
        stage.in(0, workload::end);
        Await.await("every call has its outcome", Cluster.PATIENCE, () -> stage.ask(workload::isIdle));
        if (!isCetera()) {
            // Nobody says when a watch has been told of everything.
            TimeUnit.SECONDS.sleep(2);
        }
        // Settled when it is taken: a lease that ends may bring news to some watches before others, at any time.
        var settled = new ArrayList<History>();
        Await.await(
                "every watch runs and has been told of everything",
                Cluster.PATIENCE,
                () -> settled.addAll(stage.ask(() -> workload.isSettled()
                        ? List.of(workload.history(true, settings.members()))
                        : List.<History>of())));
        return compactor.into(settled.getFirst());
    }

    /// Kills all members once they have applied and written down the same, and compares their databases. Gives
    /// back how many were found to be the same as another one. Those that a lease ended after all differ in
    /// their index, and are not compared.
    private int compared(FaultCluster faultCluster) throws IOException, InterruptedException {
        Cluster cluster = faultCluster.cluster();
        var last = new AtomicLong();
        cluster.eventually("a last write is acknowledged", () -> {
            last.set(cluster.direct(cluster.member(0))
                    .kv(CALL)
                    .put(PutRequest.newBuilder().setKey(LAST_KEY).build())
                    .getHeader()
                    .getRevision());
            return true;
        });
        for (Member member : cluster.members()) {
            cluster.eventually(
                    member.name() + " has come to revision " + last,
                    () -> cluster.status(member).getHeader().getRevision() >= last.get());
        }
        TimeUnit.MILLISECONDS.sleep(COMMIT_MILLIS);
        for (Member member : cluster.members()) {
            faultCluster.kill(member);
        }
        var digests = new ArrayList<ReplicaConsistency.Digest>();
        for (Member member : cluster.members()) {
            digests.add(ReplicaConsistency.of(
                    member.name(), Disk.real(), member.dataDir().resolve("member/snap/db")));
        }
        ReplicaConsistency.difference(digests).ifPresent(difference -> {
            throw new AssertionError("ReplicaConsistency: " + difference);
        });
        long different = digests.stream()
                .map(ReplicaConsistency.Digest::index)
                .distinct()
                .count();
        return Math.toIntExact(digests.size() - different);
    }

    private int snapshots(Cluster cluster) {
        return cluster.members().stream()
                .mapToInt(member -> network.snapshotsTo(member.name()))
                .sum();
    }
}
