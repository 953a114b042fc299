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
    private static final int MAX_TURNS_TO_START = 10_000;

    private final Random random;
    private final Requests requests;
    private final UnaryOperator<FakeDisk> sabotage;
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
    private long lastChange;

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

    private Simulation(long seed, UnaryOperator<FakeDisk> sabotage) {
        this.random = new Random(seed);
        this.requests = new Requests(random);
        this.sabotage = sabotage;
        this.disk = sabotage.apply(new FakeDisk(random.nextLong()));
        this.simLimits = SimLimits.any(new Random(~seed), INDEX_DIVISOR);
    }

    /// Runs one seed.
    ///
    /// @throws SimulationFailure if the member violates a guarantee
    public static Report run(long seed) {
        return run(seed, UnaryOperator.identity());
    }

    /// Runs one seed on disks that inject a bug, to test that the checks detect it.
    static Report run(long seed, UnaryOperator<FakeDisk> sabotage) {
        var simulation = new Simulation(seed, sabotage);
        try {
            return simulation.run();
        } catch (Exception | Error failed) {
            throw SimulationFailure.alone(seed, () -> run(seed, sabotage), failed, simulation.disk);
        }
    }

    private Report run() throws Exception {
        if (simLimits.smallPages()) {
            SimLimits.putSmallPages(disk);
        }
        int lives = 2 + random.nextInt(4);
        for (int life = 0; life < lives; life++) {
            runUntilStopped();
        }
        var member = restart();
        finish(member);
        member.close();
        indexChecks.closed();
        if (random.nextInt(BIT_FLIPS_ONE_IN) == 0) {
            new BitFlips().tryDatabase("the member", disk, random, this::openCopy);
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
                indexChecks.stepped(member.machine());
            }
            if (random.nextInt(4) == 0) {
                finish(member);
                member.close();
            }
        } catch (SimulatedCrash _) {
            crashes++;
        } catch (IOException stopped) {
            // The member must stop on a disk error, and for no other reason.
            if (fault == null || fault == Fault.CRASH) {
                throw stopped;
            }
            crashes++;
        }
        boolean killed = random.nextInt(3) == 0;
        disk = sabotage.apply(killed ? disk.kill() : disk.crash());
        var damage = killed || random.nextInt(INDEX_FAULT_ONE_IN) != 0 ? null : indexFaults.inject(disk, random);
        if (damage != null) {
            indexEvents.merge(damage.name(), 1, Integer::sum);
            indexChecks.expectDamage();
        }
    }

    private Engine openCopy(FakeDisk copy) throws IOException {
        var environment = NodeEnvironment.of(time, RaftTransport.NONE, PeerClient.NONE, SimServices.METRICS, 0, _ -> {})
                .withWalOptions(new WalOptions(6_000))
                .withSizes(simLimits.sizes());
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
        lastChange = 0;
        long logged = logEnd();
        var visibility = new VisibilityCheck(
                indexChecks.beforeStart(disk), this::changed, () -> indexEvents.merge("spill", 1, Integer::sum));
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
                                broken -> {
                                    throw new IllegalStateException(broken);
                                })
                        .withWalOptions(new WalOptions(6_000))
                        .withSizes(simLimits.sizes())
                        .withContinueSoon(_ -> compactionDue = true)
                        .withPublished(() -> published = true));
        indexChecks.started(member.machine());
        visibility.observe(member.machine().store());
        indexFaults.remember(disk);
        long contained = member.machine().backend().consistentIndex();
        member.timers().tick();
        for (int turns = 0; !published; turns++) {
            check(turns < MAX_TURNS_TO_START, "the member doesn't come up");
            if (turns % 100 == 99) {
                member.timers().tick();
                retryAfterFullDisk(member);
            }
            for (var stage : Engine.Stage.values()) {
                member.turn(stage);
            }
        }
        reconcile(member);
        // A single member continues from its backend regardless, so a lost WAL entry would otherwise go unnoticed.
        check(contained <= logged, "the WAL ends at entry " + logged + ", but the backend is at " + contained);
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
    private long logEnd() throws IOException {
        if (!Wal.exists(disk, Host.LOG)) {
            return 0;
        }
        var snapshot = Wal.validSnapshots(disk, Host.LOG).stream()
                .max(Comparator.comparingLong(Wal.SnapshotMark::index))
                .orElse(Wal.SnapshotMark.NONE);
        return snapshot.index() + Wal.read(disk, Host.LOG, snapshot).entries().size();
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
                SimLimits.SHRINKING,
                Settings.DEFAULTS);
    }

    /// Finds the prefix of the unacknowledged requests that survived the restart, and fails if none matches.
    private void reconcile(Engine member) throws IOException {
        // Requests with an expected result are already in the model.
        var unanswered = pending.stream().filter(one -> one.expected == null).toList();
        pending.clear();
        var candidate = model.copy();
        for (int taken = 0; ; taken++) {
            var difference = difference(candidate, member);
            if (difference == null) {
                model = candidate;
                checkHistory(member);
                return;
            }
            check(
                    taken < unanswered.size(),
                    "after a restart the state matches no prefix of the requests; with all of them applied: "
                            + difference);
            candidate.apply(unanswered.get(taken).request);
        }
    }

    private static @Nullable String difference(Model expected, Engine member) throws IOException {
        var store = member.machine().store();
        var view = store.view();
        if (view.revision() != expected.revision()) {
            return "revision " + view.revision() + " instead of " + expected.revision();
        }
        if (view.compactRevision() != expected.compacted()) {
            return "compacted at " + view.compactRevision() + " instead of " + expected.compacted();
        }
        var lessor = member.machine().leases();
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
            if (!keys.equals(List.copyOf(expected.attached(lease)))) {
                return "keys " + keys + " on lease " + lease + " instead of " + expected.attached(lease);
            }
        }
        return differenceAt(expected, member, expected.revision());
    }

    private static @Nullable String differenceAt(Model expected, Engine member, long revision) throws IOException {
        var query = RangeQuery.between(new byte[] {0}, new byte[] {0}).at(revision);
        if (!(member.machine().store().range(query) instanceof Outcome.Done<RangeResult>(var found))) {
            return "revision " + revision + " can't be read";
        }
        var wanted = List.copyOf(expected.at(revision).values());
        if (found.kvs().size() != wanted.size()) {
            return found.kvs().size() + " keys at revision " + revision + " instead of " + wanted.size();
        }
        for (int i = 0; i < wanted.size(); i++) {
            var kv = ByteString.copyFrom(found.kvs().get(i).encoded());
            if (!kv.equals(wanted.get(i).toByteString())) {
                return "at revision " + revision + " " + found.kvs().get(i) + " instead of " + wanted.get(i);
            }
        }
        return null;
    }

    private void checkHistory(Engine member) throws IOException {
        long from = Math.max(1, model.compacted());
        for (int i = 0; i < 3; i++) {
            long revision = from + random.nextLong(model.revision() - from + 1);
            var difference = differenceAt(model, member, revision);
            check(difference == null, String.valueOf(difference));
        }
        var hash = model.hash();
        if (hash != null && member.machine().store().hashKv(0) instanceof Outcome.Done<KvHash>(var found)) {
            check(found.hash() == hash, "HashKV " + found.hash() + " instead of " + hash);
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
                member.turn(stages[random.nextInt(stages.length)]);
            }
        }
    }

    private void propose(Engine member) {
        var request = requests.next(model.revision());
        var one = new Pending(request.clone().build());
        pending.add(one);
        member.proposer().propose(request, new Callback<>() {
            @Override
            public void done(Outcome<?> outcome) {
                acknowledge(
                        one,
                        outcome instanceof Outcome.Done<?>(DeferredResponse deferred) ? readAll(deferred) : outcome);
            }

            @Override
            public void refused(Refusal why) {
                // The request was rejected before it was proposed. One with an unknown outcome stays pending.
                if (why != Refusal.STOPPED && why != Refusal.TIMED_OUT) {
                    pending.remove(one);
                }
            }
        });
    }

    private static Outcome<?> readAll(DeferredResponse deferred) {
        try {
            return new Outcome.Done<>(deferred.readAll());
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /// Checks a response, which implies that this request and all earlier ones were applied.
    private void acknowledge(Pending one, Outcome<?> outcome) {
        if (one.expected == null) {
            for (var earlier : pending) {
                if (earlier.expected == null) {
                    earlier.expected = model.apply(earlier.request);
                }
                if (earlier == one) {
                    break;
                }
            }
        }
        acknowledged++;
        check(
                outcome.equals(one.expected),
                "the response to " + one.request + " is " + outcome + ", not " + one.expected);
        pending.remove(one);
    }

    private void changed(Changes changes) {
        check(changes.revision() > lastChange, "watchers see revision " + changes.revision() + " after " + lastChange);
        lastChange = changes.revision();
    }

    /// Runs until no request is outstanding, then compares the member with the model.
    private void finish(Engine member) throws Exception {
        boolean busy = true;
        for (int turns = 0; busy; turns++) {
            check(turns < MAX_TURNS_TO_START, pending.size() + " requests or a compaction never end");
            time.nanos += 1_000_000L; // work deferred by a full disk is retried only after some time
            if (turns % 100 == 99) {
                member.timers().commit(); // writes may be waiting for the periodic commit
                retryAfterFullDisk(member);
            }
            for (var stage : Engine.Stage.values()) {
                member.turn(stage);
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
        var fault = BackendInvariants.fault(
                member.machine().backend(), member.state().membership());
        check(fault.isEmpty(), fault.orElse(""));
        IndexChecks.verify(member.machine());
    }

    private static void check(boolean holds, String complaint) {
        if (!holds) {
            throw new AssertionError(complaint);
        }
    }
}
