package dev.cetera.node.engine;

import static dev.cetera.rpc.GrpcRequests.physicalCompactionRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmType;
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
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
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
    void newMemberBecomesLeaderPublishesAndSetsClusterVersion() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            assertThat(member.publishCount).isEqualTo(1);
            var members = member.engine.machine().members().current();
            assertThat(members.ids()).containsExactly(member.engine.state().memberId());
            assertThat(members.members().getFirst().name()).isEqualTo("one");
            assertThat(members.version()).hasToString("3.3.0");
            assertThat(member.engine.state().status().leader())
                    .isEqualTo(member.engine.state().memberId());
        }
    }

    @Test
    void memberWithoutALeaderLogsAFailedPublishOncePerRequestTimeout() throws Exception {
        try (var cluster = new InMemoryCluster("a", "b", "c");
                var log = new LogLines("etcdserver")) {
            cluster.member("a").start();

            cluster.advanceTime(18_000);

            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("publish error"))
                    .hasSize(2);
        }
    }

    @Test
    void putGetsOneResponseAfterWalSyncAndApply() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var response = member.put("a", "1");
            assertThat(member.engine.runBatch(Stage.RAFT)).isTrue();
            member.engine.runBatch(Stage.APPLY);
            assertThat(response.isPending()).as("nothing is synced yet").isTrue();

            member.runUntilIdle();

            assertThat(response.refusals).isEmpty();
            assertThat(response.values).hasSize(1);
            assertThat(response.values.getFirst())
                    .isInstanceOfSatisfying(
                            Outcome.Success.class,
                            success -> assertThat(((PutResponse) success.value())
                                            .getHeader()
                                            .getRevision())
                                    .isEqualTo(2));
            assertThat(member.get("a")).isEqualTo("1");
        }
    }

    @Test
    void acknowledgedWriteSurvivesPowerLoss() throws Exception {
        var member = SteppedEngine.started(disk);
        var response = member.put("a", "1");
        member.runUntilIdle();
        assertThat(response.values).hasSize(1);

        try (var restarted = SteppedEngine.started(disk.crash())) {
            assertThat(restarted.get("a")).isEqualTo("1");
        }
    }

    @Test
    void proposalsAndReadsWaitForLeaderAndTimeOut() throws Exception {
        try (var member = new SteppedEngine(disk, Settings.DEFAULTS)) {
            var put = member.put("a", "1");
            var read = new RecordingCallback<Long>();
            member.engine.consensus().linearize(read);
            member.engine.runBatch(Stage.RAFT);
            assertThat(put.isPending()).isTrue();
            assertThat(read.isPending()).isTrue();

            member.advanceTime(7_001);
            member.engine.timers().sweep();
            assertThat(put.refusals).containsExactly(Refusal.TIMED_OUT);
            assertThat(read.refusals).containsExactly(Refusal.TIMED_OUT);

            member.runUntilIdle();
            assertThat(member.get("a")).as("what was given up is not proposed").isNull();
        }
    }

    @Test
    void soleVoterServesLinearizableReadsImmediately() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var read = new RecordingCallback<Long>();
            member.engine.consensus().linearize(read);
            assertThat(read.values).containsExactly(member.engine.state().appliedIndex());
        }
    }

    @Test
    void inFlightCountsReturnToZeroWhenIdle() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.propose(SteppedEngine.grant(7, 50));
            member.put("a", "1");
            assertThat(member.engine.inFlightCounts().requests()).isEqualTo(2);
            assertThat(member.engine.inFlightCounts().requestBytes()).isPositive();
            member.runUntilIdle();
            assertThat(member.engine.inFlightCounts().overlaySize())
                    .as("the lease")
                    .isPositive();
            try (var _ = member.engine.machine().backend().snapshot()) {
                assertThat(member.engine.inFlightCounts().transactions()).isEqualTo(1);
                member.engine.timers().commit();
                member.runUntilIdle();
                assertThat(member.engine.inFlightCounts().transactions())
                        .as("a view of the file before the commit")
                        .isEqualTo(1);
            }
            assertThat(member.engine.inFlightCounts()).isEqualTo(InFlightCounts.ZERO);
        }
    }

    @Test
    void requestAboveMaxRequestBytesIsRejected() throws Exception {
        try (var member = SteppedEngine.started(disk, Settings.DEFAULTS.withMaxRequestBytes(200))) {
            assertThat(member.put("a", "x".repeat(200)).refusals).containsExactly(Refusal.REQUEST_TOO_LARGE);
            var smallPut = member.put("a", "x");
            member.runUntilIdle();
            assertThat(smallPut.values).hasSize(1);
        }
    }

    @Test
    void requestAboveWalEntryLimitIsRejectedDespiteMaxRequestBytes() throws Exception {
        try (var log = new LogLines("etcdserver");
                var member = SteppedEngine.started(disk, Settings.DEFAULTS.withMaxRequestBytes(32 << 20))) {
            assertThat(log.lines)
                    .contains("MaxRequestBytes 33554432 exceeds maximum recommended size 10485696;"
                            + " requests beyond that are refused");
            assertThat(member.put("a", "x".repeat(11 << 20)).refusals).containsExactly(Refusal.REQUEST_TOO_LARGE);
            var smallPut = member.put("a", "x");
            member.runUntilIdle();
            assertThat(smallPut.values).hasSize(1);
        }
    }

    @Test
    void noSpaceAlarmIsRaisedBeforeClientGetsQuotaError() throws Exception {
        try (var member = SteppedEngine.started(disk, Settings.DEFAULTS.withQuotaBytes(50_000))) {
            var response = member.put("a", "x".repeat(50_000));
            assertThat(response.isPending()).isTrue();
            member.runUntilIdle();
            assertThat(response.refusals).containsExactly(Refusal.NO_SPACE);
            assertThat(member.engine.machine().alarms().isActive(AlarmType.NOSPACE))
                    .isTrue();

            long appliedIndex = member.engine.state().appliedIndex();
            assertThat(member.put("a", "x".repeat(50_000)).refusals)
                    .as("at once, the alarm is known")
                    .containsExactly(Refusal.NO_SPACE);
            member.runUntilIdle();
            assertThat(member.engine.state().appliedIndex())
                    .as("and raised only once")
                    .isEqualTo(appliedIndex);

            var smallPut = member.put("a", "x");
            member.runUntilIdle();
            assertThat(smallPut.values).containsExactly(new Outcome.Refused<>(Refusal.NO_SPACE));
            assertThat(member.get("a")).isNull();
        }
    }

    @Test
    void disabledOrOversizedQuotaIsLoggedAtStartup() throws Exception {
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
    void failedApplyIsLoggedAtMostOncePerSecond() throws Exception {
        try (var member = SteppedEngine.started(disk);
                var log = new LogLines("etcdserver")) {
            for (int i = 0; i < 3; i++) {
                member.propose(SteppedEngine.put("key", "secret", 9));
                member.runUntilIdle();
            }
            member.advanceTime(1_000);
            member.propose(SteppedEngine.put("key", "secret", 9));
            member.runUntilIdle();
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("failed to apply request,took 0s,request header:<ID:"))
                    .hasSize(2)
                    .allMatch(line -> line.endsWith(" > put:<key:\"key\" value_size:6 lease:9 >,resp ,err is "
                            + Refusal.LEASE_NOT_FOUND.text()));
        }
    }

    @Test
    void timedOutProposalGetsNoSecondResponseWhenApplied() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var response = member.put("a", "1");
            member.advanceTime(6_999);
            member.engine.timers().sweep();
            assertThat(response.isPending()).isTrue();
            member.advanceTime(1);
            member.engine.timers().sweep();
            assertThat(response.refusals).containsExactly(Refusal.TIMED_OUT);

            member.runUntilIdle();

            assertThat(member.get("a")).isEqualTo("1");
            assertThat(response.values).isEmpty();
            assertThat(response.refusals).hasSize(1);
        }
    }

    @Test
    void keepAliveOfExpiredLeaseReturnsZeroTtlAfterRevocation() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.propose(SteppedEngine.grant(7, 5));
            member.propose(SteppedEngine.put("a", "1", 7));
            member.runUntilIdle();
            var earlyRenewal = new RecordingCallback<Long>();
            member.advanceTime(4_000);
            member.engine.tasks().leaseRouter().renew(7, earlyRenewal);
            assertThat(earlyRenewal.values).containsExactly(5L);

            member.advanceTime(5_001);
            var lateRenewal = new RecordingCallback<Long>();
            member.engine.tasks().leaseRouter().renew(7, lateRenewal);
            assertThat(lateRenewal.isPending()).isTrue();
            member.engine.timers().sweep();
            member.engine.timers().sweep();
            assertThat(lateRenewal.isPending()).isTrue();
            member.runUntilIdle();

            assertThat(lateRenewal.values).containsExactly(0L);
            assertThat(member.get("a")).isNull();
            assertThat(member.engine.machine().store().view().revision())
                    .as("revoked once")
                    .isEqualTo(3);
            var unknownLeaseRenewal = new RecordingCallback<Long>();
            member.engine.tasks().leaseRouter().renew(7, unknownLeaseRenewal);
            assertThat(unknownLeaseRenewal.values).containsExactly(0L);
        }
    }

    @Test
    void keepAliveOfExpiredLeaseTimesOutIfRevocationHangs() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.propose(SteppedEngine.grant(7, 5));
            member.runUntilIdle();
            member.advanceTime(5_001);
            var lateRenewal = new RecordingCallback<Long>();
            member.engine.tasks().leaseRouter().renew(7, lateRenewal);
            member.advanceTime(7_000);
            member.engine.timers().sweep();
            assertThat(lateRenewal.refusals).containsExactly(Refusal.TIMED_OUT);
        }
    }

    @Test
    void physicalCompactionRespondsWhenDoneAndNeverTimesOut() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.put("a", "1");
            member.put("a", "2");
            member.runUntilIdle();
            var response = member.propose(InternalRaftRequest.newBuilder().setCompaction(physicalCompactionRequest(3)));
            while (member.engine.machine().store().view().compactRevision() < 3) {
                member.engine.runBatch(Stage.RAFT);
                member.engine.runBatch(Stage.WAL);
                member.engine.runBatch(Stage.APPLY);
            }
            member.advanceTime(60_000);
            member.engine.timers().sweep();
            assertThat(response.isPending()).isTrue();
            member.engine.runBatch(Stage.BOLT);
            member.runUntilIdle();
            assertThat(response.values).hasSize(1);
            assertThat(((Outcome.Success<?>) response.values.getFirst()).value())
                    .isInstanceOf(CompactionResponse.class);
        }
    }

    @Test
    void shutdownFailsPendingAndLaterRequestsWithStopped() throws Exception {
        var member = SteppedEngine.started(disk);
        member.propose(SteppedEngine.grant(7, 5));
        member.runUntilIdle();
        member.advanceTime(5_001);
        var keepAlive = new RecordingCallback<Long>();
        member.engine.tasks().leaseRouter().renew(7, keepAlive);
        var put = member.put("a", "1");

        member.engine.shutdown().rejectRequests();

        assertThat(put.refusals).containsExactly(Refusal.STOPPED);
        assertThat(keepAlive.refusals).containsExactly(Refusal.STOPPED);
        assertThat(member.put("a", "2").refusals).containsExactly(Refusal.STOPPED);
        var read = new RecordingCallback<Long>();
        member.engine.consensus().linearize(read);
        assertThat(read.refusals).containsExactly(Refusal.STOPPED);
        member.engine.close();
    }

    @Test
    void restartRecoversFromNewestSnapshot() throws Exception {
        var settings = Settings.DEFAULTS.withSnapshotCount(20);
        var member = SteppedEngine.started(disk, settings);
        member.propose(SteppedEngine.grant(7, 50));
        for (int i = 0; i < 100; i++) {
            member.propose(SteppedEngine.put("key" + i % 10, "value" + i, i % 2 == 0 ? 7 : 0));
            member.runUntilIdle();
            member.advanceTime(100);
            member.engine.timers().commit();
        }
        member.engine.timers().purge();
        member.runUntilIdle();
        assertThat(disk.list(SteppedEngine.SNAP_DIR).stream().filter(name -> name.endsWith(".snap")))
                .hasSizeBetween(2, 5);

        var recoveredDisk = disk.crash();
        try (var restarted = new SteppedEngine(recoveredDisk, settings)) {
            assertThat(restarted.engine.state().appliedIndex())
                    .as("from the snapshot")
                    .isGreaterThan(80);
            restarted.engine.timers().tick();
            restarted.runUntilIdle();
            assertThat(restarted.get("key9")).isEqualTo("value99");
            assertThat(restarted.engine.machine().store().view().revision()).isEqualTo(101);
            assertThat(restarted
                            .engine
                            .machine()
                            .lessor()
                            .timeToLiveWithKeys(7, 0)
                            .keys())
                    .hasSize(5);
            var laterPut = restarted.put("more", "1");
            restarted.runUntilIdle();
            assertThat(laterPut.values).hasSize(1);
        }
    }

    @Test
    void failedPurgeIsRetriedByNextPurge() throws Exception {
        try (var member = SteppedEngine.started(disk, Settings.DEFAULTS.withSnapshotCount(10))) {
            for (int i = 0; i < 100; i++) {
                member.put("key", "value" + i);
                member.runUntilIdle();
            }
            int fileCount = disk.list(SteppedEngine.SNAP_DIR).size();
            disk.failAt(disk.operations() + 1, Fault.IO_ERROR);
            member.engine.timers().purge();
            member.runUntilIdle();
            assertThat(disk.list(SteppedEngine.SNAP_DIR)).hasSize(fileCount);

            member.engine.timers().purge();
            member.runUntilIdle();
            assertThat(disk.list(SteppedEngine.SNAP_DIR)).hasSizeLessThan(fileCount);
        }
    }

    @Test
    void walFsyncFailureIsFatalAndAcknowledgesNothing() throws Exception {
        var member = SteppedEngine.started(disk);
        var earlierPut = member.put("a", "1");
        member.runUntilIdle();
        assertThat(earlierPut.values).hasSize(1);
        var response = member.put("b", "1");
        member.engine.runBatch(Stage.RAFT);
        disk.failAt(disk.operations() + 2, Fault.IO_ERROR); // the write, then the sync

        assertThatThrownBy(() -> member.engine.runBatch(Stage.WAL)).isInstanceOf(IOException.class);
        member.engine.shutdown().fail(new IOException("sync"));
        member.runUntilIdle();

        assertThat(response.values).isEmpty();
        assertThat(response.refusals).containsExactly(Refusal.STOPPED);
        assertThat(member.put("c", "1").refusals).containsExactly(Refusal.STOPPED);
        assertThat(member.fatalErrors).hasSize(1);
        member.engine.close();
    }

    @Test
    void walFsyncSlowerThanOneSecondIsLogged() throws Exception {
        try (var member = SteppedEngine.started(disk);
                var log = new LogLines("wal")) {
            var syncMillis = new AtomicLong(900);
            disk.skipSyncs(_ -> {
                member.advanceTime(syncMillis.get());
                return false;
            });
            member.put("a", "1");
            member.runUntilIdle();
            assertThat(log.lines).isEmpty();

            syncMillis.set(1_500);
            member.put("a", "2");
            member.engine.runBatch(Stage.RAFT);
            member.engine.runBatch(Stage.WAL);
            assertThat(log.lines).containsExactly("sync duration of 1.5s, expected less than 1s");
        }
    }

    @Test
    void fatalErrorIsReportedOnceAndStopsAcknowledgements() throws Exception {
        var member = SteppedEngine.started(disk);
        var response = member.put("a", "1");
        member.engine.runBatch(Stage.RAFT);
        member.engine.runBatch(Stage.WAL);
        member.engine.runBatch(Stage.RAFT);

        member.engine.shutdown().fail(new IOException("first"));
        member.engine.shutdown().fail(new IOException("second"));
        member.engine.runBatch(Stage.APPLY);

        assertThat(member.fatalErrors).singleElement().hasToString("java.io.IOException: first");
        assertThat(response.values).isEmpty();
        assertThat(response.refusals).containsExactly(Refusal.STOPPED);
        long operations = disk.operations();
        member.engine.close();
        assertThat(disk.operations()).as("nothing is written after a failure").isLessThanOrEqualTo(operations + 1);
    }

    @Test
    void fullDiskDelaysBackendCommitWithoutDataLoss() throws Exception {
        var member = SteppedEngine.started(disk);
        member.engine.timers().commit();
        member.runUntilIdle();
        var response = member.put("a", "1");
        member.runUntilIdle();
        disk.failAt(disk.operations() + 1, Fault.NO_SPACE);
        member.engine.timers().commit();
        member.runUntilIdle();
        assertThat(member.fatalErrors).isEmpty();
        assertThat(response.values).hasSize(1);

        member.advanceTime(1_000);
        member.engine.timers().commit();
        member.runUntilIdle();
        var backend = member.engine.machine().backend();
        assertThat(backend.committedIndex()).isEqualTo(backend.consistentIndex());
    }

    @Test
    void timedOutProposalCountsAsFailedInMetrics() throws Exception {
        try (var member = new SteppedEngine(disk, Settings.DEFAULTS)) {
            var put = member.put("key", "value");
            member.advanceTime(8_000);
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
    void commitOnFullDiskBacksOffAndLogsOnce() throws Exception {
        var settings = Settings.DEFAULTS.withSnapshotCount(100_000);
        try (var member = new SteppedEngine(
                        disk, settings, _ -> {}, environment -> environment.withWalOptions(new WalOptions(16 << 20)));
                var log = new LogLines("etcdserver")) {
            member.engine.timers().tick();
            member.runUntilIdle();
            disk.limitCapacity(disk.usedBytes());
            for (int i = 0; i <= 10_000; i++) {
                member.put("key" + i, "x");
            }
            member.runUntilIdle();
            for (int i = 0; i < 50; i++) {
                member.put("key", "x");
                member.runUntilIdle();
            }
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("failed to write"))
                    .hasSize(1);

            disk.limitCapacity(Long.MAX_VALUE);
            var backend = member.engine.machine().backend();
            long committedIndex = backend.committedIndex();
            member.engine.timers().commit();
            member.runUntilIdle();
            assertThat(backend.committedIndex()).as("it rests").isEqualTo(committedIndex);
            member.advanceTime(1_000);
            member.engine.timers().commit();
            member.runUntilIdle();
            assertThat(backend.committedIndex()).isEqualTo(backend.consistentIndex());
        }
    }

    @Test
    void entriesMissingFromBackendAreLoggedEveryMinuteWhileDiskIsFull() throws Exception {
        try (var member = new SteppedEngine(
                        disk,
                        Settings.DEFAULTS,
                        _ -> {},
                        environment -> environment.withWalOptions(new WalOptions(16 << 20)));
                var log = new LogLines("etcdserver")) {
            member.engine.timers().tick();
            member.runUntilIdle();
            commit(member);
            var backend = member.engine.machine().backend();
            long committedIndex = backend.committedIndex();
            disk.limitCapacity(disk.usedBytes());
            member.put("key", "x".repeat(1_000_000));
            member.runUntilIdle();
            commit(member);
            var expectedLine = SteppedEngine.DB_FILE + " is out of disk space: it ends at index " + committedIndex
                    + ", and later entries up to index " + backend.consistentIndex()
                    + " are only in the WAL. Free disk space; a copy of this file lacks them";
            assertThat(diskFullLines(log)).containsExactly(expectedLine);
            member.advanceTime(59_000);
            commit(member);
            assertThat(diskFullLines(log)).hasSize(1);
            member.advanceTime(1_000);
            commit(member);
            assertThat(diskFullLines(log)).containsExactly(expectedLine, expectedLine);

            disk.limitCapacity(Long.MAX_VALUE);
            member.advanceTime(60_000);
            commit(member);
            assertThat(backend.committedIndex()).isGreaterThan(committedIndex).isEqualTo(backend.consistentIndex());
            assertThat(diskFullLines(log)).hasSize(2);
        }
    }

    @Test
    void entriesMissingFromBackendAreLoggedAtShutdownOnFullDisk() throws Exception {
        var member = SteppedEngine.started(disk);
        member.put("key", "x".repeat(1_000_000));
        member.runUntilIdle();
        disk.limitCapacity(disk.usedBytes());
        try (var log = new LogLines("etcdserver")) {
            assertThatThrownBy(member::close).isInstanceOf(DiskFullException.class);
            assertThat(diskFullLines(log)).hasSize(1);
        }
    }

    @Test
    void walPreallocationBacksOffOnFullDisk() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            disk.limitCapacity(disk.usedBytes());
            commit(member);
            long operations = disk.operations();
            for (int i = 0; i < 9; i++) {
                member.advanceTime(100);
                commit(member);
            }
            assertThat(disk.operations()).isEqualTo(operations);
            assertThat(disk.list(SteppedEngine.WAL_DIR)).hasSize(1);

            disk.limitCapacity(Long.MAX_VALUE);
            member.advanceTime(10_000);
            commit(member);
            assertThat(disk.list(SteppedEngine.WAL_DIR)).hasSize(2);
        }
    }

    private static void commit(SteppedEngine member) throws Exception {
        member.engine.timers().commit();
        member.runUntilIdle();
    }

    private static List<String> diskFullLines(LogLines log) {
        return log.lines.stream()
                .filter(line -> line.contains("out of disk space"))
                .toList();
    }

    @Test
    void writesAreRejectedAtPendingBytesLimitOnFullDisk() throws Exception {
        try (var member = new SteppedEngine(
                disk,
                Settings.DEFAULTS,
                _ -> {},
                environment -> environment
                        .withWalOptions(new WalOptions(16 << 20))
                        .withLogLimits(LogLimits.DEFAULTS.withPendingBytes(1_000_000)))) {
            member.engine.timers().tick();
            member.runUntilIdle();
            disk.limitCapacity(disk.usedBytes());
            for (int i = 0; i < 10; i++) {
                var accepted = member.put("key", "x".repeat(100_000));
                member.runUntilIdle();
                assertThat(accepted.values).hasSize(1);
            }
            assertThat(member.put("key", "x").refusals).containsExactly(Refusal.TOO_MANY_REQUESTS);

            disk.limitCapacity(Long.MAX_VALUE);
            member.advanceTime(1_000);
            member.engine.timers().commit();
            member.runUntilIdle();
            var laterPut = member.put("key", "x");
            member.runUntilIdle();
            assertThat(laterPut.values).hasSize(1);
        }
    }

    @Test
    void compactionBacksOffOnFullDisk() throws Exception {
        try (var member = new SteppedEngine(
                        disk, Settings.DEFAULTS, _ -> {}, environment -> environment.withCompactionScheduler(_ -> {}));
                var log = new LogLines("etcdserver")) {
            member.engine.timers().tick();
            member.runUntilIdle();
            member.put("key", "x".repeat(100_000));
            member.compact(2);
            member.runUntilIdle();
            disk.limitCapacity(disk.usedBytes());
            long operationsBefore = disk.operations();
            member.engine.timers().continueCompaction();
            member.runUntilIdle();
            long operationsAfterFirstAttempt = disk.operations();
            assertThat(operationsAfterFirstAttempt).isGreaterThan(operationsBefore);
            for (int i = 0; i < 50; i++) {
                member.engine.timers().continueCompaction();
                member.runUntilIdle();
            }
            assertThat(disk.operations()).isEqualTo(operationsAfterFirstAttempt);
            assertThat(log.lines)
                    .filteredOn(line -> line.startsWith("failed to write"))
                    .hasSize(1);

            disk.limitCapacity(Long.MAX_VALUE);
            member.advanceTime(1_000);
            member.engine.timers().continueCompaction();
            member.runUntilIdle();
            var backend = member.engine.machine().backend();
            assertThat(backend.committedIndex()).isEqualTo(backend.consistentIndex());
        }
    }

    @Test
    void backendCommitReleasesRevisionsFromMemory() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.put("key", "1");
            member.runUntilIdle();
            assertThat(member.engine.machine().store().tailSize()).isEqualTo(1);
            member.engine.timers().commit();
            member.runUntilIdle();
            assertThat(member.engine.machine().store().tailSize()).isZero();
        }
    }

    @Test
    void compactionReleasesRemovedRevisionsFromIndex() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            member.put("key", "1");
            member.put("key", "2");
            member.compact(3);
            member.runUntilIdle();
            assertThat(member.engine.machine().store().countIndexedRevisions()).isEqualTo(1);
        }
    }

    @Test
    void revokingUnknownLeaseFailsWithLeaseNotFound() throws Exception {
        try (var member = SteppedEngine.started(disk)) {
            var response = member.propose(InternalRaftRequest.newBuilder()
                    .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(9)));
            member.runUntilIdle();
            assertThat(response.values).containsExactly(new Outcome.Refused<>(Refusal.LEASE_NOT_FOUND));
        }
    }
}
