package dev.cetera.lab.sim;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.apply.DeferredResponse;
import dev.cetera.config.Clustering;
import dev.cetera.config.Retention;
import dev.cetera.config.Settings;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.lab.check.BackendInvariants;
import dev.cetera.lab.sim.event.SimulationFailure;
import dev.cetera.lab.sim.host.BitFlips;
import dev.cetera.lab.sim.host.Host;
import dev.cetera.lab.sim.host.IndexChecks;
import dev.cetera.lab.sim.host.IndexFaults;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.host.SimServices;
import dev.cetera.lab.sim.reference.Model;
import dev.cetera.lab.sim.reference.VisibilityCheck;
import dev.cetera.loop.TimeSource;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.RangeResult;
import dev.cetera.node.Callback;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.spi.MemberConfig;
import dev.cetera.node.spi.NodeEnvironment;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.wal.Wal;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Simulates one member from one seed, through several cycles of work, power loss and restart. Confined to one thread.
///
/// The log preserves proposal order, so the state after a crash must reflect all acknowledged requests followed by a
/// prefix of the unacknowledged ones. Every response must match the model.
public final class Simulation {
    /// The result of one seed.
    ///
    /// @param requests the number of acknowledged requests
    /// @param crashes the number of crashes survived
    /// @param indexEvents how often each event of the key index occurred
    public record Report(int requests, int crashes, Map<String, Integer> indexEvents) {}

    private static final Path DATA = Path.of("/data");
    private static final int MAX_IN_FLIGHT = 8;
    private static final int INDEX_DIVISOR = 10;
    private static final int BIT_FLIPS_ONE_IN = 8;
    private static final int INDEX_FAULT_ONE_IN = 4;
    private static final int MAX_ITERATIONS = 10_000;

    private final Random random;
    private final Requests requests;
    private final UnaryOperator<FakeDisk> diskDecorator;
    private final SimLimits simLimits;
    private final Map<String, Integer> indexEvents = new TreeMap<>();
    private final IndexChecks indexChecks =
            new IndexChecks("the member", event -> indexEvents.merge(event, 1, Integer::sum));
    private final IndexFaults indexFaults = new IndexFaults();
    private FakeDisk disk;

    /// The state after all acknowledged requests.
    private Model model = new Model();

    /// The outstanding requests, in proposal order.
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();

    private final SimulatedTime time = new SimulatedTime();
    private int acknowledged;
    private int crashes;
    private boolean compactionDue;
    private boolean published;
    private long lastWatchedRevision;

    /// A request that has no response yet.
    private static final class Pending {
        final InternalRaftRequest request;

        @Nullable
        Outcome<? extends Message> expected;

        Pending(InternalRaftRequest request) {
            this.request = request;
        }
    }

    private static final class SimulatedTime implements TimeSource {
        private long nanos = 1_000_000_000_000L;

        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public long unixNanos() {
            return 1_700_000_000_000_000_000L + nanos;
        }
    }

    private Simulation(long seed, UnaryOperator<FakeDisk> diskDecorator) {
        this.random = new Random(seed);
        this.requests = new Requests(random);
        this.diskDecorator = diskDecorator;
        this.disk = diskDecorator.apply(new FakeDisk(random.nextLong()));
        this.simLimits = SimLimits.random(new Random(~seed), INDEX_DIVISOR);
    }

    /// Runs one seed.
    ///
    /// @throws SimulationFailure if the member violates a guarantee
    public static Report run(long seed) {
        return run(seed, UnaryOperator.identity());
    }

    /// Runs one seed on disks that inject a bug, to test that the checks detect it.
    public static Report run(long seed, UnaryOperator<FakeDisk> diskDecorator) {
        var simulation = new Simulation(seed, diskDecorator);
        try {
            return simulation.run();
        } catch (Exception | Error e) {
            throw SimulationFailure.ofStorageSimulation(seed, () -> run(seed, diskDecorator), e, simulation.disk);
        }
    }

    private Report run() throws Exception {
        if (simLimits.smallPages()) {
            SimLimits.putSmallPages(disk);
        }
        int restarts = 2 + random.nextInt(4);
        for (int cycle = 0; cycle < restarts; cycle++) {
            runUntilStopped();
        }
        var member = restart();
        finish(member);
        member.close();
        indexChecks.checkClosed();
        if (random.nextInt(BIT_FLIPS_ONE_IN) == 0) {
            new BitFlips().checkBackendFlips("the member", disk, random, this::openCopy);
        }
        return new Report(acknowledged, crashes, indexEvents);
    }

    /// Runs the member from one start to a stop of any kind.
    private void runUntilStopped() throws Exception {
        var fault = random.nextInt(3) == 0 ? null : randomFault();
        try {
            if (fault != null) {
                disk.failAt(disk.operations() + 1 + random.nextInt(150), fault);
            }
            var member = restart();
            int steps = random.nextInt(400);
            for (int i = 0; i < steps; i++) {
                step(member);
                indexChecks.afterStep(member.machine());
            }
            if (random.nextInt(4) == 0) {
                finish(member);
                member.close();
            }
        } catch (SimulatedCrash _) {
            crashes++;
        } catch (IOException e) {
            // The member must stop on a disk error, and for no other reason.
            if (fault == null || fault == Fault.CRASH) {
                throw e;
            }
            crashes++;
        }
        boolean killed = random.nextInt(3) == 0;
        disk = diskDecorator.apply(killed ? disk.kill() : disk.crash());
        var damage = killed || random.nextInt(INDEX_FAULT_ONE_IN) != 0 ? null : indexFaults.inject(disk, random);
        if (damage != null) {
            indexEvents.merge(damage.name(), 1, Integer::sum);
            indexChecks.expectDamage();
        }
    }

    private Engine openCopy(FakeDisk copy) throws IOException {
        var environment = NodeEnvironment.of(time, RaftTransport.NONE, PeerClient.NONE, SimServices.METRICS, 0, _ -> {})
                .withWalOptions(new WalOptions(6_000))
                .withLimits(simLimits.nodeLimits());
        return Engine.open(copy, config(), _ -> {}, environment);
    }

    private Fault randomFault() {
        return switch (random.nextInt(10)) {
            case 0 -> Fault.IO_ERROR;
            case 1 -> Fault.NO_SPACE;
            default -> Fault.CRASH;
        };
    }

    /// Starts the member and checks its recovered state against the acknowledged requests.
    private Engine restart() throws Exception {
        published = false;
        compactionDue = false;
        lastWatchedRevision = 0;
        long lastWalIndex = recoverableWalIndex();
        var visibility = new VisibilityCheck(
                indexChecks.beforeStart(disk), this::onChanges, () -> indexEvents.merge("spill", 1, Integer::sum));
        var member = Engine.open(
                visibility,
                config(),
                visibility,
                NodeEnvironment.of(
                                time,
                                RaftTransport.NONE,
                                PeerClient.NONE,
                                SimServices.METRICS,
                                random.nextLong(),
                                error -> {
                                    throw new IllegalStateException(error);
                                })
                        .withWalOptions(new WalOptions(6_000))
                        .withLimits(simLimits.nodeLimits())
                        .withCompactionScheduler(_ -> compactionDue = true)
                        .withOnPublished(() -> published = true));
        indexChecks.afterStart(member.machine());
        visibility.observe(member.machine().store());
        indexFaults.saveCopy(disk);
        long consistentIndex = member.machine().backend().consistentIndex();
        member.timers().tick();
        for (int iterations = 0; !published; iterations++) {
            check(iterations < MAX_ITERATIONS, "the member doesn't come up");
            if (iterations % 100 == 99) {
                member.timers().tick();
                retryAfterFullDisk(member);
            }
            for (var stage : Engine.Stage.values()) {
                member.runBatch(stage);
            }
        }
        reconcile(member);
        // A single member continues from its backend regardless, so a lost WAL entry would otherwise go unnoticed.
        check(
                consistentIndex <= lastWalIndex,
                "the WAL ends at entry " + lastWalIndex + ", but the backend is at " + consistentIndex);
        return member;
    }

    /// Runs the periodic work of a member whose applier waits for the disk.
    private void retryAfterFullDisk(Engine member) {
        if (member.state().appliedIndex() < member.state().status().commit()) {
            time.nanos += 100_000_000L;
            member.timers().commit();
            member.timers().sweep();
        }
    }

    /// Returns the index of the last entry that the member will recover from its WAL.
    private long recoverableWalIndex() throws IOException {
        if (!Wal.exists(disk, Host.WAL_DIR)) {
            return 0;
        }
        var snapshot = Wal.validSnapshots(disk, Host.WAL_DIR).stream()
                .max(Comparator.comparingLong(Wal.SnapshotMark::index))
                .orElse(Wal.SnapshotMark.NONE);
        return snapshot.index()
                + Wal.read(disk, Host.WAL_DIR, snapshot).entries().size();
    }

    /// Returns the configuration. After some crashes it has `--force-new-cluster`, which must lose nothing on a
    /// single member.
    private MemberConfig config() {
        var restart = crashes % 3 == 2 ? Clustering.Restart.ALONE : Clustering.Restart.AS_MEMBER;
        return new MemberConfig(
                "sim",
                DATA,
                null,
                List.of("http://127.0.0.1:2379"),
                List.of("http://127.0.0.1:2380"),
                "sim=http://127.0.0.1:2380",
                "simulated",
                100,
                10,
                true,
                15,
                1,
                1,
                0,
                1_500_000,
                Clustering.DEFAULTS.withRestart(restart),
                Retention.ALL,
                SimLimits.SHRINK_POLICY,
                Settings.DEFAULTS.with("initial-cluster-release", "3.3"));
    }

    /// Finds the prefix of the unacknowledged requests that survived the restart, and fails if none matches.
    private void reconcile(Engine member) throws IOException {
        // Requests with an expected result are already in the model.
        var unacknowledged = pending.stream()
                .filter(pendingRequest -> pendingRequest.expected == null)
                .toList();
        pending.clear();
        var candidate = model.copy();
        for (int appliedCount = 0; ; appliedCount++) {
            var difference = difference(candidate, member);
            if (difference == null) {
                model = candidate;
                checkHistory(member);
                return;
            }
            check(
                    appliedCount < unacknowledged.size(),
                    "after a restart the state matches no prefix of the requests; with all of them applied: "
                            + difference);
            candidate.apply(unacknowledged.get(appliedCount).request);
        }
    }

    private static @Nullable String difference(Model expected, Engine member) throws IOException {
        var store = member.machine().store();
        var view = store.view();
        if (view.revision() != expected.revision()) {
            return "revision " + view.revision() + " instead of " + expected.revision();
        }
        if (view.compactRevision() != expected.compactRevision()) {
            return "compacted at " + view.compactRevision() + " instead of " + expected.compactRevision();
        }
        var lessor = member.machine().lessor();
        if (!lessor.list().stream()
                .sorted()
                .toList()
                .equals(List.copyOf(expected.leases().keySet()))) {
            return "leases " + lessor.list() + " instead of "
                    + expected.leases().keySet();
        }
        for (var lease : expected.leases().keySet()) {
            var keys = lessor.timeToLiveWithKeys(lease, 0).keys().stream()
                    .map(ByteString::copyFrom)
                    .toList();
            if (!keys.equals(List.copyOf(expected.attachedKeys(lease)))) {
                return "keys " + keys + " on lease " + lease + " instead of " + expected.attachedKeys(lease);
            }
        }
        return differenceAt(expected, member, expected.revision());
    }

    private static @Nullable String differenceAt(Model expected, Engine member, long revision) throws IOException {
        var query = RangeQuery.between(new byte[] {0}, new byte[] {0}).atRevision(revision);
        if (!(member.machine().store().range(query) instanceof Outcome.Success<RangeResult>(var result))) {
            return "revision " + revision + " can't be read";
        }
        var expectedKvs = List.copyOf(expected.keysAt(revision).values());
        if (result.kvs().size() != expectedKvs.size()) {
            return result.kvs().size() + " keys at revision " + revision + " instead of " + expectedKvs.size();
        }
        for (int i = 0; i < expectedKvs.size(); i++) {
            var kv = ByteString.copyFrom(result.kvs().get(i).encoded());
            if (!kv.equals(expectedKvs.get(i).toByteString())) {
                return "at revision " + revision + " " + result.kvs().get(i) + " instead of " + expectedKvs.get(i);
            }
        }
        return null;
    }

    private void checkHistory(Engine member) throws IOException {
        long from = Math.max(1, model.compactRevision());
        for (int i = 0; i < 3; i++) {
            long revision = from + random.nextLong(model.revision() - from + 1);
            var difference = differenceAt(model, member, revision);
            check(difference == null, String.valueOf(difference));
        }
        var hash = model.hash();
        if (hash != null && member.machine().store().hashKv(0) instanceof Outcome.Success<KvHash>(var result)) {
            check(result.hash() == hash, "HashKV " + result.hash() + " instead of " + hash);
        }
    }

    private void step(Engine member) throws Exception {
        switch (random.nextInt(12)) {
            case 0, 1, 2 -> {
                if (pending.size() < MAX_IN_FLIGHT) {
                    propose(member);
                }
            }
            case 3 -> {
                time.nanos += 1_000_000L * random.nextInt(30);
                member.timers().tick();
            }
            case 4 -> member.timers().commit();
            case 5 -> {
                if (compactionDue) {
                    compactionDue = false;
                    member.timers().continueCompaction();
                }
            }
            case 6 -> {
                if (random.nextInt(4) == 0) {
                    member.timers().purge();
                } else if (random.nextInt(20) == 0) {
                    member.machine().backend().defragment();
                } else if (random.nextInt(10) == 0) {
                    member.timers().sweep();
                }
            }
            default -> {
                var stages = Engine.Stage.values();
                member.runBatch(stages[random.nextInt(stages.length)]);
            }
        }
    }

    private void propose(Engine member) {
        var request = requests.next(model.revision());
        var pendingRequest = new Pending(request.clone().build());
        pending.add(pendingRequest);
        member.proposer().propose(request, new Callback<>() {
            @Override
            public void onSuccess(Outcome<?> outcome) {
                acknowledge(
                        pendingRequest,
                        outcome instanceof Outcome.Success<?>(DeferredResponse deferred) ? readAll(deferred) : outcome);
            }

            @Override
            public void onError(Refusal error) {
                // The request was rejected before it was proposed. One with an unknown outcome stays pending.
                if (error != Refusal.STOPPED && error != Refusal.TIMED_OUT) {
                    pending.remove(pendingRequest);
                }
            }
        });
    }

    private static Outcome<?> readAll(DeferredResponse deferred) {
        try {
            return new Outcome.Success<>(deferred.readAll());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Checks a response, which implies that this request and all earlier ones were applied.
    private void acknowledge(Pending pendingRequest, Outcome<?> outcome) {
        if (pendingRequest.expected == null) {
            for (var earlier : pending) {
                if (earlier.expected == null) {
                    earlier.expected = model.apply(earlier.request);
                }
                if (earlier == pendingRequest) {
                    break;
                }
            }
        }
        acknowledged++;
        check(
                outcome.equals(pendingRequest.expected),
                "the response to " + pendingRequest.request + " is " + outcome + ", not " + pendingRequest.expected);
        pending.remove(pendingRequest);
    }

    private void onChanges(Changes changes) {
        check(
                changes.revision() > lastWatchedRevision,
                "watchers see revision " + changes.revision() + " after " + lastWatchedRevision);
        lastWatchedRevision = changes.revision();
    }

    /// Runs until no request is outstanding, then compares the member with the model.
    private void finish(Engine member) throws Exception {
        boolean busy = true;
        for (int iterations = 0; busy; iterations++) {
            check(iterations < MAX_ITERATIONS, pending.size() + " requests or a compaction never end");
            time.nanos += 1_000_000L; // work deferred by a full disk is retried only after some time
            if (iterations % 100 == 99) {
                member.timers().commit(); // writes may be waiting for the periodic commit
                retryAfterFullDisk(member);
            }
            for (var stage : Engine.Stage.values()) {
                member.runBatch(stage);
            }
            busy = compactionDue || !pending.isEmpty();
            if (compactionDue) {
                compactionDue = false;
                member.timers().continueCompaction();
            }
        }
        var difference = difference(model, member);
        check(difference == null, String.valueOf(difference));
        checkHistory(member);
        member.machine().backend().commit();
        var fault = BackendInvariants.findViolation(
                member.machine().backend(), member.state().membership());
        check(fault.isEmpty(), fault.orElse(""));
        IndexChecks.verify(member.machine());
    }

    private static void check(boolean condition, String message) {
        if (!condition) {
            throw new AssertionError(message);
        }
    }
}
