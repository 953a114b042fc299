package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.logs.LogLines;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.engine.Engine.Stage;
import dev.cetera.node.engine.SteppedEngine.Kept;
import dev.cetera.node.engine.SteppedEngine.Settings;
import dev.cetera.node.spi.LogLimits;
import dev.cetera.wal.WalOptions;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class EngineTest {
    private final FakeDisk disk = new FakeDisk(1);

    @Test
    void aNewMemberLeadsPublishesItselfAndSetsTheVersion() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            assertThat(member.published).isEqualTo(1);
            var members = member.engine.machine().members().now();
            assertThat(members.ids()).containsExactly(member.engine.state().memberId());
            assertThat(members.members().getFirst().name()).isEqualTo("one");
            assertThat(members.version()).hasToString("3.3.0");
            assertThat(member.engine.state().status().leader())
                    .isEqualTo(member.engine.state().memberId());
        }
    }

    @Test
    void aPutIsAnsweredOnceWhenItIsDurableAndApplied() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var answer = member.put("a", "1");
            assertThat(member.engine.turn(Stage.RAFT)).isTrue();
            member.engine.turn(Stage.APPLY);
            assertThat(answer.isOpen()).as("nothing is synced yet").isTrue();

            member.settle();

            assertThat(answer.refusals).isEmpty();
            assertThat(answer.values).hasSize(1);
            assertThat(answer.values.getFirst())
                    .isInstanceOfSatisfying(
                            Outcome.Done.class,
                            done -> assertThat(((PutResponse) done.value())
                                            .getHeader()
                                            .getRevision())
                                    .isEqualTo(2));
            assertThat(member.get("a")).isEqualTo("1");
        }
    }

    @Test
    void whatIsAcknowledgedIsThereAfterAPowerLoss() throws Exception {
        var member = SteppedEngine.started(disk);
        var answer = member.put("a", "1");
        member.settle();
        assertThat(answer.values).hasSize(1);

        try (var again = SteppedEngine.started(disk.crash())) {
            assertThat(again.get("a")).isEqualTo("1");
        }
    }

    @Test
    void beforeThereIsALeaderProposalsAndReadsWait() throws Exception {
        try (var member = new SteppedEngine(disk, Settings.DEFAULTS)) {
            var put = member.put("a", "1");
            var read = new Kept<Long>();
            member.engine.consensus().linearize(read);
            member.engine.turn(Stage.RAFT);
            assertThat(put.isOpen()).isTrue();
            assertThat(read.isOpen()).isTrue();

            member.pass(7_001);
            member.engine.timers().sweep();
            assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT);
            assertThat(read.refusals).containsExactly(Refusal.TIMED_OUT);

            member.settle();
            assertThat(member.get("a")).as("what was given up is not proposed").isNull();
        }
    }

    @Test
    void readsOfALoneLeaderAreAnsweredAtOnce() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var read = new Kept<Long>();
            member.engine.consensus().linearize(read);
            assertThat(read.values).containsExactly(member.engine.state().appliedIndex());
        }
    }

    @Test
    void onceEverythingIsDoneNothingIsCounted() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.propose(SteppedEngine.grant(7, 50));
            member.put("a", "1");
            assertThat(member.engine.outstanding().requests()).isEqualTo(2);
            assertThat(member.engine.outstanding().requestBytes()).isPositive();
            member.settle();
            assertThat(member.engine.outstanding().shownChanges())
                    .as("the lease")
                    .isPositive();
            try (var _ = member.engine.machine().backend().snapshot()) {
                assertThat(member.engine.outstanding().transactions()).isEqualTo(1);
                member.engine.timers().commit();
                member.settle();
                assertThat(member.engine.outstanding().transactions())
                        .as("a view of the file before the commit")
                        .isEqualTo(1);
            }
            assertThat(member.engine.outstanding()).isEqualTo(InFlightCounts.NOTHING);
        }
    }

    @Test
    void aRequestThatIsTooLargeIsRefused() throws Exception {
        try (var member = SteppedEngine.started(disk, Settings.DEFAULTS.withMaxRequestBytes(200))) {
            assertThat(member.put("a", "x".repeat(200)).refusals).containsExactly(Refusal.REQUEST_TOO_LARGE);
            var small = member.put("a", "x");
            member.settle();
            assertThat(small.values).hasSize(1);
        }
    }

    @Test
    void aRequestThatIsTooLargeForTheLogIsRefusedWhateverIsAllowed() throws Exception {
        try (var log = new LogLines("etcdserver");
                var member = SteppedEngine.started(disk, Settings.DEFAULTS.withMaxRequestBytes(32 << 20))) {
            assertThat(log.lines)
                    .contains("MaxRequestBytes 33554432 exceeds maximum recommended size 10485696;"
                            + " requests beyond that are refused");
            assertThat(member.put("a", "x".repeat(11 << 20)).refusals).containsExactly(Refusal.REQUEST_TOO_LARGE);
            var small = member.put("a", "x");
            member.settle();
            assertThat(small.values).hasSize(1);
        }
    }

    @Test
    void beyondTheQuotaTheAlarmIsRaisedBeforeTheClientIsToldThatThereIsNoSpace() throws Exception {
        try (var member = SteppedEngine.started(disk, Settings.DEFAULTS.withQuotaBytes(50_000))) {
            var answer = member.put("a", "x".repeat(50_000));
            assertThat(answer.isOpen()).isTrue();
            member.settle();
            assertThat(answer.refusals).containsExactly(Refusal.NO_SPACE);
            assertThat(member.engine.machine().alarms().raised(AlarmType.NOSPACE))
                    .isTrue();

            long applied = member.engine.state().appliedIndex();
            assertThat(member.put("a", "x".repeat(50_000)).refusals)
                    .as("at once, the alarm is known")
                    .containsExactly(Refusal.NO_SPACE);
            member.settle();
            assertThat(member.engine.state().appliedIndex())
                    .as("and raised only once")
                    .isEqualTo(applied);

            var small = member.put("a", "x");
            member.settle();
            assertThat(small.values).containsExactly(new Outcome.Refused<>(Refusal.NO_SPACE));
            assertThat(member.get("a")).isNull();
        }
    }

    @Test
    void anUnusualQuotaIsSaidAtTheStart() throws Exception {
        try (var log = new LogLines("etcdserver")) {
            SteppedEngine.started(disk, Settings.DEFAULTS.withQuotaBytes(-1)).close();
            SteppedEngine.started(new FakeDisk(2), Settings.DEFAULTS.withQuotaBytes(33L << 30))
                    .close();
            assertThat(log.lines)
                    .contains(
                            "disabling backend quota",
                            "backend quota 35433480192 exceeds maximum recommended quota 34359738368");
        }
    }

    @Test
    void aRequestThatIsRefusedWhenItIsAppliedIsToldOfOnceASecond() throws Exception {
        try (var member = SteppedEngine.started(disk);
                var log = new LogLines("etcdserver")) {
            for (int i = 0; i < 3; i++) {
                member.propose(SteppedEngine.put("key", "secret", 9));
                member.settle();
            }
            member.pass(1_000);
            member.propose(SteppedEngine.put("key", "secret", 9));
            member.settle();
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("failed to apply request,took 0s,request header:<ID:"))
                    .hasSize(2)
                    .allMatch(line -> line.endsWith(" > put:<key:\"key\" value_size:6 lease:9 >,resp ,err is "
                            + Refusal.LEASE_NOT_FOUND.text()));
        }
    }

    @Test
    void aRequestThatTakesTooLongIsGivenUpAndItsLateResultIsNotTold() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var answer = member.put("a", "1");
            member.pass(6_999);
            member.engine.timers().sweep();
            assertThat(answer.isOpen()).isTrue();
            member.pass(1);
            member.engine.timers().sweep();
            assertThat(answer.refusals).containsExactly(Refusal.TIMED_OUT);

            member.settle();

            assertThat(member.get("a")).isEqualTo("1");
            assertThat(answer.values).isEmpty();
            assertThat(answer.refusals).hasSize(1);
        }
    }

    @Test
    void anEndedLeaseIsRevokedWithItsKeysAndItsLateKeepAliveHearsOfItThen() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.propose(SteppedEngine.grant(7, 5));
            member.propose(SteppedEngine.put("a", "1", 7));
            member.settle();
            var early = new Kept<Long>();
            member.pass(4_000);
            member.engine.tasks().leaseKeeper().renew(7, early);
            assertThat(early.values).containsExactly(5L);

            member.pass(5_001);
            var late = new Kept<Long>();
            member.engine.tasks().leaseKeeper().renew(7, late);
            assertThat(late.isOpen()).isTrue();
            member.engine.timers().sweep();
            member.engine.timers().sweep();
            assertThat(late.isOpen()).isTrue();
            member.settle();

            assertThat(late.values).containsExactly(0L);
            assertThat(member.get("a")).isNull();
            assertThat(member.engine.machine().store().view().revision())
                    .as("revoked once")
                    .isEqualTo(3);
            var unknown = new Kept<Long>();
            member.engine.tasks().leaseKeeper().renew(7, unknown);
            assertThat(unknown.values).containsExactly(0L);
        }
    }

    @Test
    void aLateKeepAliveIsGivenUpWhenTheRevocationHangs() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.propose(SteppedEngine.grant(7, 5));
            member.settle();
            member.pass(5_001);
            var late = new Kept<Long>();
            member.engine.tasks().leaseKeeper().renew(7, late);
            member.pass(7_000);
            member.engine.timers().sweep();
            assertThat(late.refusals).containsExactly(Refusal.TIMED_OUT);
        }
    }

    @Test
    void aPhysicalCompactionIsAnsweredAtItsEndHoweverLongItTakes() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.put("a", "1");
            member.put("a", "2");
            member.settle();
            var answer = member.propose(InternalRaftRequest.newBuilder()
                    .setCompaction(CompactionRequest.newBuilder().setRevision(3).setPhysical(true)));
            while (member.engine.machine().store().view().compactRevision() < 3) {
                member.engine.turn(Stage.RAFT);
                member.engine.turn(Stage.WAL);
                member.engine.turn(Stage.APPLY);
            }
            member.pass(60_000);
            member.engine.timers().sweep();
            assertThat(answer.isOpen()).isTrue();
            member.engine.turn(Stage.BOLT);
            member.settle();
            assertThat(answer.values).hasSize(1);
            assertThat(((Outcome.Done<?>) answer.values.getFirst()).value()).isInstanceOf(CompactionResponse.class);
        }
    }

    @Test
    void whatWaitsAtTheEndIsRefusedAndSoIsWhatComesLater() throws Exception {
        var member = SteppedEngine.started(disk);
        member.propose(SteppedEngine.grant(7, 5));
        member.settle();
        member.pass(5_001);
        var keepAlive = new Kept<Long>();
        member.engine.tasks().leaseKeeper().renew(7, keepAlive);
        var put = member.put("a", "1");

        member.engine.shutdown().rejectRequests();

        assertThat(put.refusals).containsExactly(Refusal.STOPPED);
        assertThat(keepAlive.refusals).containsExactly(Refusal.STOPPED);
        assertThat(member.put("a", "2").refusals).containsExactly(Refusal.STOPPED);
        var read = new Kept<Long>();
        member.engine.consensus().linearize(read);
        assertThat(read.refusals).containsExactly(Refusal.STOPPED);
        member.engine.close();
    }

    @Test
    void afterASnapshotTheMemberGoesOnFromIt() throws Exception {
        var settings = Settings.DEFAULTS.withSnapshotCount(20);
        var member = SteppedEngine.started(disk, settings);
        member.propose(SteppedEngine.grant(7, 50));
        for (int i = 0; i < 100; i++) {
            member.propose(SteppedEngine.put("key" + i % 10, "value" + i, i % 2 == 0 ? 7 : 0));
            member.settle();
            member.pass(100);
            member.engine.timers().commit();
        }
        member.engine.timers().purge();
        member.settle();
        assertThat(disk.list(SteppedEngine.SNAP).stream().filter(name -> name.endsWith(".snap")))
                .hasSizeBetween(2, 5);

        var after = disk.crash();
        try (var again = new SteppedEngine(after, settings)) {
            assertThat(again.engine.state().appliedIndex())
                    .as("from the snapshot")
                    .isGreaterThan(80);
            again.engine.timers().tick();
            again.settle();
            assertThat(again.get("key9")).isEqualTo("value99");
            assertThat(again.engine.machine().store().view().revision()).isEqualTo(101);
            assertThat(again.engine.machine().leases().timeToLiveWithKeys(7, 0).keys())
                    .hasSize(5);
            var more = again.put("more", "1");
            again.settle();
            assertThat(more.values).hasSize(1);
        }
    }

    @Test
    void filesThatCouldNotBeDeletedGoTheNextTime() throws Exception {
        try (var member = SteppedEngine.started(disk, Settings.DEFAULTS.withSnapshotCount(10))) {
            for (int i = 0; i < 100; i++) {
                member.put("key", "value" + i);
                member.settle();
            }
            int before = disk.list(SteppedEngine.SNAP).size();
            disk.failAt(disk.operations() + 1, Fault.IO_ERROR);
            member.engine.timers().purge();
            member.settle();
            assertThat(disk.list(SteppedEngine.SNAP)).hasSize(before);

            member.engine.timers().purge();
            member.settle();
            assertThat(disk.list(SteppedEngine.SNAP)).hasSizeLessThan(before);
        }
    }

    @Test
    void aSyncOfTheLogThatFailsEndsTheMemberAndAcknowledgesNothing() throws Exception {
        var member = SteppedEngine.started(disk);
        var before = member.put("a", "1");
        member.settle();
        assertThat(before.values).hasSize(1);
        var answer = member.put("b", "1");
        member.engine.turn(Stage.RAFT);
        disk.failAt(disk.operations() + 2, Fault.IO_ERROR); // the write, then the sync

        assertThatThrownBy(() -> member.engine.turn(Stage.WAL)).isInstanceOf(IOException.class);
        member.engine.shutdown().fail(new IOException("sync"));
        member.settle();

        assertThat(answer.values).isEmpty();
        assertThat(answer.refusals).containsExactly(Refusal.STOPPED);
        assertThat(member.put("c", "1").refusals).containsExactly(Refusal.STOPPED);
        assertThat(member.fatal).hasSize(1);
        member.engine.close();
    }

    @Test
    void aSyncOfTheLogThatTakesLongerThanASecondIsToldOf() throws Exception {
        try (var member = SteppedEngine.started(disk);
                var log = new LogLines("wal")) {
            var millis = new AtomicLong(900);
            disk.skipSyncs(_ -> {
                member.pass(millis.get());
                return false;
            });
            member.put("a", "1");
            member.settle();
            assertThat(log.lines).isEmpty();

            millis.set(1_500);
            member.put("a", "2");
            member.engine.turn(Stage.RAFT);
            member.engine.turn(Stage.WAL);
            assertThat(log.lines).containsExactly("sync duration of 1.5s, expected less than 1s");
        }
    }

    @Test
    void aFailureIsToldOnceAndNothingAppliedLaterIsAcknowledged() throws Exception {
        var member = SteppedEngine.started(disk);
        var answer = member.put("a", "1");
        member.engine.turn(Stage.RAFT);
        member.engine.turn(Stage.WAL);
        member.engine.turn(Stage.RAFT);

        member.engine.shutdown().fail(new IOException("first"));
        member.engine.shutdown().fail(new IOException("second"));
        member.engine.turn(Stage.APPLY);

        assertThat(member.fatal).singleElement().hasToString("java.io.IOException: first");
        assertThat(answer.values).isEmpty();
        assertThat(answer.refusals).containsExactly(Refusal.STOPPED);
        long operations = disk.operations();
        member.engine.close();
        assertThat(disk.operations()).as("nothing is written after a failure").isLessThanOrEqualTo(operations + 1);
    }

    @Test
    void aFullDiskDelaysTheBackendAndLosesNothing() throws Exception {
        var member = SteppedEngine.started(disk);
        member.engine.timers().commit();
        member.settle();
        var answer = member.put("a", "1");
        member.settle();
        disk.failAt(disk.operations() + 1, Fault.NO_SPACE);
        member.engine.timers().commit();
        member.settle();
        assertThat(member.fatal).isEmpty();
        assertThat(answer.values).hasSize(1);

        member.pass(1_000);
        member.engine.timers().commit();
        member.settle();
        var backend = member.engine.machine().backend();
        assertThat(backend.committedIndex()).isEqualTo(backend.consistentIndex());
    }

    @Test
    void aRequestWhoseTimeIsOverCountsAsFailed() throws Exception {
        try (var member = new SteppedEngine(disk, Settings.DEFAULTS)) {
            var put = member.put("key", "value");
            member.pass(8_000);
            member.engine.timers().sweep();
            assertThat(put.refusals).hasSize(1);
            assertThat(member.engine
                            .environment()
                            .metrics()
                            .server
                            .proposalsFailed
                            .value())
                    .isEqualTo(1);
        }
    }

    @Test
    void aFullDiskIsTriedOnceInAWhileAndToldOfOnce() throws Exception {
        var settings = Settings.DEFAULTS.withSnapshotCount(100_000);
        try (var member = new SteppedEngine(
                        disk, settings, _ -> {}, around -> around.withWalOptions(new WalOptions(16 << 20)));
                var log = new LogLines("etcdserver")) {
            member.engine.timers().tick();
            member.settle();
            disk.limitCapacity(disk.usedBytes());
            for (int i = 0; i <= 10_000; i++) {
                member.put("key" + i, "x");
            }
            member.settle();
            for (int i = 0; i < 50; i++) {
                member.put("key", "x");
                member.settle();
            }
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("failed to write"))
                    .hasSize(1);

            disk.limitCapacity(Long.MAX_VALUE);
            var backend = member.engine.machine().backend();
            long before = backend.committedIndex();
            member.engine.timers().commit();
            member.settle();
            assertThat(backend.committedIndex()).as("it rests").isEqualTo(before);
            member.pass(1_000);
            member.engine.timers().commit();
            member.settle();
            assertThat(backend.committedIndex()).isEqualTo(backend.consistentIndex());
        }
    }

    @Test
    void whatTheFileLacksWhileTheDiskIsFullIsToldAtOnceAndEveryMinute() throws Exception {
        try (var member = new SteppedEngine(
                        disk, Settings.DEFAULTS, _ -> {}, around -> around.withWalOptions(new WalOptions(16 << 20)));
                var log = new LogLines("etcdserver")) {
            member.engine.timers().tick();
            member.settle();
            commit(member);
            var backend = member.engine.machine().backend();
            long end = backend.committedIndex();
            disk.limitCapacity(disk.usedBytes());
            member.put("key", "x".repeat(1_000_000));
            member.settle();
            commit(member);
            var told = SteppedEngine.DB + " is out of disk space: it ends at index " + end
                    + ", and later entries up to index " + backend.consistentIndex()
                    + " are only in the WAL. Free disk space; a copy of this file lacks them";
            assertThat(lacking(log)).containsExactly(told);
            member.pass(59_000);
            commit(member);
            assertThat(lacking(log)).hasSize(1);
            member.pass(1_000);
            commit(member);
            assertThat(lacking(log)).containsExactly(told, told);

            disk.limitCapacity(Long.MAX_VALUE);
            member.pass(60_000);
            commit(member);
            assertThat(backend.committedIndex()).isGreaterThan(end).isEqualTo(backend.consistentIndex());
            assertThat(lacking(log)).hasSize(2);
        }
    }

    @Test
    void whatTheFileLacksAfterAStopOnAFullDiskIsTold() throws Exception {
        var member = SteppedEngine.started(disk);
        member.put("key", "x".repeat(1_000_000));
        member.settle();
        disk.limitCapacity(disk.usedBytes());
        try (var log = new LogLines("etcdserver")) {
            assertThatThrownBy(member::close).isInstanceOf(DiskFullException.class);
            assertThat(lacking(log)).hasSize(1);
        }
    }

    @Test
    void aSegmentOfTheLogThatFindsNoRoomIsNotTriedAgainSoon() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            disk.limitCapacity(disk.usedBytes());
            commit(member);
            long operations = disk.operations();
            for (int i = 0; i < 9; i++) {
                member.pass(100);
                commit(member);
            }
            assertThat(disk.operations()).isEqualTo(operations);
            assertThat(disk.list(SteppedEngine.WAL)).hasSize(1);

            disk.limitCapacity(Long.MAX_VALUE);
            member.pass(10_000);
            commit(member);
            assertThat(disk.list(SteppedEngine.WAL)).hasSize(2);
        }
    }

    private static void commit(SteppedEngine member) throws Exception {
        member.engine.timers().commit();
        member.settle();
    }

    private static List<String> lacking(LogLines log) {
        return log.lines.stream()
                .filter(line -> line.contains("out of disk space"))
                .toList();
    }

    @Test
    void clientsAreRefusedWhileTooMuchWaitsForAFullDisk() throws Exception {
        try (var member = new SteppedEngine(
                disk,
                Settings.DEFAULTS,
                _ -> {},
                around -> around.withWalOptions(new WalOptions(16 << 20))
                        .withLogLimits(LogLimits.DEFAULTS.withPendingBytes(1_000_000)))) {
            member.engine.timers().tick();
            member.settle();
            disk.limitCapacity(disk.usedBytes());
            for (int i = 0; i < 10; i++) {
                var taken = member.put("key", "x".repeat(100_000));
                member.settle();
                assertThat(taken.values).hasSize(1);
            }
            assertThat(member.put("key", "x").refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);

            disk.limitCapacity(Long.MAX_VALUE);
            member.pass(1_000);
            member.engine.timers().commit();
            member.settle();
            var after = member.put("key", "x");
            member.settle();
            assertThat(after.values).hasSize(1);
        }
    }

    @Test
    void aCompactionRestsOnAFullDiskToo() throws Exception {
        try (var member = new SteppedEngine(
                        disk, Settings.DEFAULTS, _ -> {}, around -> around.withContinueSoon(_ -> {}));
                var log = new LogLines("etcdserver")) {
            member.engine.timers().tick();
            member.settle();
            member.put("key", "x".repeat(100_000));
            member.compact(2);
            member.settle();
            disk.limitCapacity(disk.usedBytes());
            long before = disk.operations();
            member.engine.timers().continueCompaction();
            member.settle();
            long once = disk.operations();
            assertThat(once).isGreaterThan(before);
            for (int i = 0; i < 50; i++) {
                member.engine.timers().continueCompaction();
                member.settle();
            }
            assertThat(disk.operations()).isEqualTo(once);
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("failed to write"))
                    .hasSize(1);

            disk.limitCapacity(Long.MAX_VALUE);
            member.pass(1_000);
            member.engine.timers().continueCompaction();
            member.settle();
            var backend = member.engine.machine().backend();
            assertThat(backend.committedIndex()).isEqualTo(backend.consistentIndex());
        }
    }

    @Test
    void memoryLetsGoOfWhatTheFileHas() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.put("key", "1");
            member.settle();
            assertThat(member.engine.machine().store().remembered()).isEqualTo(1);
            member.engine.timers().commit();
            member.settle();
            assertThat(member.engine.machine().store().remembered()).isZero();
        }
    }

    @Test
    void memoryLetsGoOfWhatTheLastCompactionHasRemoved() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.put("key", "1");
            member.put("key", "2");
            member.compact(3);
            member.settle();
            assertThat(member.engine.machine().store().indexed()).isEqualTo(1);
        }
    }

    @Test
    void aRevocationOfALeaseThatIsGoneIsRefused() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var answer = member.propose(InternalRaftRequest.newBuilder()
                    .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(9)));
            member.settle();
            assertThat(answer.values).containsExactly(new Outcome.Refused<>(Refusal.LEASE_NOT_FOUND));
        }
    }
}
