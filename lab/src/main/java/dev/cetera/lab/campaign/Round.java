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
import dev.cetera.lab.workload.LiveScheduler;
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

/// One cluster, from bootstrap to shutdown. Clients send requests continuously while faults are injected. Then the
/// faults are removed and all calls must complete. Finally the history and the members' backends are checked against
/// the guarantees.
///
/// Confined to the thread that runs it, which injects the process and machine faults. [NetworkFaultInjector] injects
/// network faults concurrently.
final class Round {
    /// The `--snapshot-count`, low enough that a round exercises snapshots and log compaction.
    private static final int SNAPSHOT_COUNT = 1000;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    /// How long to wait for an idle member to commit its backend. Both etcd and Cetera commit every 100 ms.
    private static final long COMMIT_MILLIS = 1000;

    /// The tolerated clock drift. Processes on one machine share a clock, but they also compete for its CPUs, so a
    /// leader may act late.
    private static final double CLOCK_RATE = 0.02;

    private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(15);

    /// How long clients keep running after recovery. Members must respond to every call, at least with a timeout
    /// error; a call that a member has lost stays pending and is detected.
    private static final long QUIET_PERIOD_MILLIS = 5000;

    private static final long STATUS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final ByteString LAST_KEY = ByteString.copyFromUtf8("the end");

    private final Settings settings;
    private final Path directory;
    /// The random source for faults. Clients have a separate one, so that the two sequences are independent.
    private final Random random;

    private final Random clientsRandom;
    private final Network network = new Network();
    private final EventLog eventLog;
    private final Consumer<String> status;
    private final Map<Member, SmallDisk> disks = new HashMap<>();
    private final Map<Member, FakeTimeClock> clocks = new HashMap<>();
    private @Nullable History history;

    private Round(Settings settings, long seed, Path directory, Consumer<String> log, Consumer<String> status)
            throws IOException {
        this.settings = settings;
        this.directory = directory;
        this.random = new Random(seed);
        this.clientsRandom = new Random(~seed);
        this.status = status;
        this.eventLog = new EventLog(directory.resolve("events.txt"), System.nanoTime(), log);
    }

    /// Runs a round and returns its statistics. `log` receives a line for each event, and `status` the current
    /// status twice a second.
    ///
    /// @throws AssertionError if a guarantee was violated or another error occurred; the evidence is then in
    ///     `directory`
    static CampaignStats run(
            Settings settings, long seed, Path directory, Consumer<String> log, Consumer<String> status)
            throws IOException, InterruptedException {
        var round = new Round(settings, seed, directory, log, status);
        try (Network _ = round.network) {
            return round.run();
        } catch (IOException | RuntimeException | Error failure) {
            awaitEndAfterCtrlC();
            round.eventLog.logEvent(failure.toString());
            round.eventLog.logEvent("to reproduce: " + settings.replayCommand(seed));
            round.saveEvidence(failure);
            throw failure instanceof AssertionError assertion
                    ? assertion
                    : new AssertionError(failure.toString(), failure);
        } finally {
            round.eventLog.close();
            round.disks.values().forEach(SmallDisk::close);
        }
    }

    /// Blocks if the JVM is shutting down. Ctrl-C also terminates the members, which must not be reported as a
    /// violation. Shutdown is detected by the JVM's refusal to register a hook.
    private static void awaitEndAfterCtrlC() throws InterruptedException {
        try {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {}));
        } catch (IllegalStateException e) {
            TimeUnit.DAYS.sleep(1);
        }
    }

    /// Saves the evidence, disk space permitting. The failure is reported even if saving fails.
    private void saveEvidence(Throwable failure) {
        try {
            new FailureArtifacts(directory).save(failure, history);
            for (SmallDisk disk : disks.values()) {
                disk.preserveContents();
            }
        } catch (IOException e) {
            eventLog.logEvent("cannot save all evidence: " + e);
        }
    }

    private CampaignStats run() throws IOException, InterruptedException {
        List<String> flags = List.of(
                "--snapshot-count=" + SNAPSHOT_COUNT,
                "--election-timeout=" + settings.electionMillis(),
                "--heartbeat-interval=" + settings.electionMillis() / 10);
        try (Cluster cluster = Cluster.withProxies(network, directory, settings.members(), flags)) {
            Map<Member, Program> programs = setUpMembers(cluster);
            long startNanos = System.nanoTime();
            cluster.start(cluster.members().stream().map(programs::get).toList());
            int startMillis = Math.toIntExact((System.nanoTime() - startNanos) / 1_000_000);
            cluster.registerIds(network);
            try (LeaderMonitor leaderMonitor = LeaderMonitor.start(cluster.members());
                    LiveScheduler scheduler = new LiveScheduler();
                    LiveEndpoints endpoints = new LiveEndpoints(cluster.members(), scheduler.executor())) {
                var workload = new Workload(scheduler, endpoints, profile(), clientsRandom);
                var faultCluster =
                        new FaultCluster(cluster, network, leaderMonitor, eventLog, random, programs, startMillis);
                return run(faultCluster, scheduler, workload);
            }
        }
    }

    private CampaignStats run(FaultCluster faultCluster, LiveScheduler scheduler, Workload workload)
            throws IOException, InterruptedException {
        var compactor = new Compactor(faultCluster.leaderMonitor()::revision, random);
        scheduler.schedule(0, workload::start);
        scheduler.schedule(STATUS_NANOS, () -> reportStatus(scheduler, workload, 0));
        try {
            injectFaults(faultCluster, compactor);
            heal(faultCluster);
            history = awaitFinalHistory(scheduler, workload, compactor);
        } finally {
            if (history == null) {
                history = compactor.mergeInto(scheduler.call(() -> workload.history(false, settings.members())));
            }
        }
        var timeTolerance = new TimeTolerance(
                CLOCK_RATE, OVERDUE_NANOS, faultCluster.leaderMonitor().electionWindows());
        eventLog.logEvent("comparing the members");
        var _ = faultCluster.cluster().awaitConvergence();
        int matchingBackends = compareBackends(faultCluster);
        if (settings.fileRetention() == Settings.FileRetention.KEPT) {
            new FailureArtifacts(directory).save(history);
        }
        eventLog.logEvent("checking " + history.operations().size() + " calls");
        return new HistoryEvaluation(settings, history, timeTolerance)
                .evaluate(
                        scheduler.call(workload::outcomeCounts),
                        eventLog.faults(),
                        faultCluster.leaderMonitor().elections(),
                        matchingBackends,
                        snapshotsSent(faultCluster.cluster()));
    }

    /// Gives the members small disks and fake clocks, each in about half of all rounds if the machine supports it.
    /// Returns each member's program.
    private Map<Member, Program> setUpMembers(Cluster cluster) throws IOException, InterruptedException {
        boolean smallDisks = random.nextBoolean() && settings.capabilities().contains(Settings.Capability.DISKS);
        boolean fakeClocks = random.nextBoolean() && settings.capabilities().contains(Settings.Capability.CLOCKS);
        Path library = fakeClocks ? FakeTimeClock.library() : null;
        var programs = new HashMap<Member, Program>();
        for (Member member : cluster.members()) {
            programs.put(member, settings.program());
            if (smallDisks) {
                disks.put(member, SmallDisk.mount(member.dataDir()));
            }
            if (library != null) {
                FakeTimeClock fakeTimeClock = new FakeTimeClock(library, directory.resolve(member.name() + ".clock"));
                clocks.put(member, fakeTimeClock);
                programs.put(member, fakeTimeClock.applyTo(settings.program()));
            }
        }
        return programs;
    }

    private Profile profile() {
        Profile base = Profile.randomMix(clientsRandom).withAdminOperations();
        // Real time is expensive, so the load is denser than in the simulator.
        var dense = new Profile(
                base.clients() + 2,
                base.watchers(),
                base.watchStreams(),
                base.keys(),
                base.counters(),
                base.leases(),
                DurationRange.ofMillis(1, 20 + clientsRandom.nextInt(100)),
                DurationRange.ofMillis(100, 6000),
                base.maxValueBytes(),
                base.minTtl(),
                base.maxTtl(),
                base.weights(),
                Profile.Progress.BOOKMARK);
        return isCetera() ? dense : dense.forEtcd();
    }

    private boolean isCetera() {
        return settings.program().name().equals("cetera");
    }

    /// Reports the status and reschedules itself. Runs on the clients' thread.
    private void reportStatus(LiveScheduler scheduler, Workload workload, int previousCalls) {
        var total = workload.outcomeCounts().total();
        int calls = total.succeeded() + total.rejected() + total.unknown();
        int faults =
                eventLog.faults().values().stream().mapToInt(Integer::intValue).sum();
        status.accept(String.format(
                "%d faults, %,d calls, %,d/s  %s",
                faults, calls, 2 * (calls - previousCalls), eventLog.activeFaults()));
        scheduler.schedule(STATUS_NANOS, () -> reportStatus(scheduler, workload, calls));
    }

    private void injectFaults(FaultCluster faultCluster, Compactor compactor) throws IOException, InterruptedException {
        var faults = new ArrayList<Fault>(new ProcessFaults(faultCluster, compactor, settings.electionMillis()).all());
        faults.addAll(new SnapshotFaults(faultCluster).all());
        faults.addAll(new DiskFaults(faultCluster, disks).all());
        faults.addAll(new ClockFaults(faultCluster, clocks).all());
        // Let the clients write some data before the first fault.
        faultCluster.sleepUpTo(2000);
        long startNanos = System.nanoTime();
        try (var _ = new NetworkFaultInjector(
                faultCluster, eventLog, new Random(random.nextLong()), settings.electionMillis())) {
            while (System.nanoTime() - startNanos < settings.roundDuration().toNanos()) {
                // Restart members that exited since the last fault, so that the next fault finds them running.
                faultCluster.restartIfDown();
                Fault fault = Fault.pickRandom(faults, random);
                eventLog.faultStarted(fault.name());
                fault.action().inject();
                eventLog.faultEnded(fault.name());
                if (random.nextInt(4) > 0) {
                    // Members start slowly on a busy machine, and most faults should hit members that are already
                    // serving.
                    var _ = faultCluster.awaitAllHealthy(RECOVERY_NANOS);
                }
                faultCluster.sleepUpTo(3000);
            }
        }
    }

    /// Restarts the members that are down, waits until all are healthy and disarms any alarms.
    private void heal(FaultCluster faultCluster) throws IOException, InterruptedException {
        eventLog.logEvent("all faults have ended");
        faultCluster.restartIfDown();
        Cluster cluster = faultCluster.cluster();
        for (Member member : cluster.members()) {
            member.awaitHealthy(Cluster.WAIT_TIMEOUT);
        }
        cluster.eventually("no alarm is raised", () -> {
            DiskFaults.disarm(cluster.connection(cluster.leader()));
            return true;
        });
        // Give the clients time to reconnect.
        TimeUnit.SECONDS.sleep(1);
    }

    /// Waits for all calls and watches to complete, and returns the full history.
    private History awaitFinalHistory(LiveScheduler scheduler, Workload workload, Compactor compactor)
            throws InterruptedException {
        scheduler.schedule(0, workload::disableDisruptions);
        TimeUnit.MILLISECONDS.sleep(QUIET_PERIOD_MILLIS);
        scheduler.schedule(0, workload::stopAndDisableAuth);
        Await.await("every call has its outcome", Cluster.WAIT_TIMEOUT, () -> scheduler.call(workload::isIdle));
        if (!isCetera()) {
            // etcd does not signal when a watch has received all events.
            TimeUnit.SECONDS.sleep(2);
        }
        // Check and capture in one task: at any time, an expiring lease can deliver events to some watches before
        // others.
        var finalHistory = new ArrayList<History>();
        Await.await(
                "every watch is active and has received all events",
                Cluster.WAIT_TIMEOUT,
                () -> finalHistory.addAll(scheduler.call(() -> workload.isSettled()
                        ? List.of(workload.history(true, settings.members()))
                        : List.<History>of())));
        return compactor.mergeInto(finalHistory.getFirst());
    }

    /// Kills all members once they have applied and committed the same entries, and compares their backends.
    /// Returns how many matched another one. A late lease expiry can leave members at different indexes; those are
    /// not compared.
    private int compareBackends(FaultCluster faultCluster) throws IOException, InterruptedException {
        Cluster cluster = faultCluster.cluster();
        var lastRevision = new AtomicLong();
        cluster.eventually("a last write is acknowledged", () -> {
            lastRevision.set(cluster.connection(cluster.member(0))
                    .kv(CALL_TIMEOUT)
                    .put(PutRequest.newBuilder().setKey(LAST_KEY).build())
                    .getHeader()
                    .getRevision());
            return true;
        });
        for (Member member : cluster.members()) {
            cluster.eventually(
                    member.name() + " has reached revision " + lastRevision,
                    () -> cluster.status(member).getHeader().getRevision() >= lastRevision.get());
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
        long distinctIndexes = digests.stream()
                .map(ReplicaConsistency.Digest::index)
                .distinct()
                .count();
        return Math.toIntExact(digests.size() - distinctIndexes);
    }

    private int snapshotsSent(Cluster cluster) {
        return cluster.members().stream()
                .mapToInt(member -> network.snapshotsTo(member.name()))
                .sum();
    }
}
