package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.engine.ScriptedFollower.FormerRole;
import dev.cetera.node.engine.ScriptedFollower.Scenario;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Installs a snapshot and appends a few entries, on a disk that fails at each operation in turn. The member must
/// restart in the state before or after the snapshot, keep the entries that it has acknowledged, and accept the
/// snapshot again.
class SnapshotCrashTest {
    private static final int ENTRIES = 3;

    /// @return whether it finished without a fatal error
    private static boolean installAndAppend(ScriptedFollower member) throws Exception {
        member.runUntilIdle();
        member.receive();
        member.runUntilIdle();
        member.appendAfterSnapshot(ENTRIES);
        member.runUntilIdle();
        member.engine.timers().commit();
        member.runUntilIdle();
        return member.fatalErrors.isEmpty();
    }

    private record Reference(
            long revisionBefore, long installedRevision, long lastRevision, ScriptedFollower referenceMember) {}

    private static Reference referenceRun(Scenario scenario) throws Exception {
        var member = new ScriptedFollower(scenario, scenario.disk().kill());
        member.runUntilIdle();
        long revisionBefore = member.revision();
        member.receive();
        member.runUntilIdle();
        long installedRevision = member.revision();
        assertThat(installedRevision).isGreaterThan(revisionBefore);
        member.appendAfterSnapshot(ENTRIES);
        member.runUntilIdle();
        assertThat(member.revision()).isEqualTo(installedRevision + ENTRIES);
        return new Reference(revisionBefore, installedRevision, member.revision(), member);
    }

    private static long countOperations(Scenario scenario) throws Exception {
        var disk = scenario.disk().kill();
        try (var member = new ScriptedFollower(scenario, disk)) {
            long operationsBefore = disk.operations();
            installAndAppend(member);
            return disk.operations() - operationsBefore;
        }
    }

    private static void injectAtEveryOperation(
            Scenario scenario, Fault fault, Consumer<FakeDisk> diskSetup, int repetitions) throws Exception {
        var reference = referenceRun(scenario);
        long operations = countOperations(scenario);
        assertThat(operations).isGreaterThan(25);
        for (int repetition = 0; repetition < repetitions; repetition++) {
            for (long operation = 1; operation <= operations; operation++) {
                var description = fault + " at operation " + operation + ", outcome " + repetition;
                try {
                    runWithFault(scenario, reference, operation, fault, diskSetup);
                } catch (Exception | AssertionError e) {
                    throw new AssertionError(description, e);
                }
            }
        }
    }

    private static void runWithFault(
            Scenario scenario, Reference reference, long operation, Fault fault, Consumer<FakeDisk> diskSetup)
            throws Exception {
        var disk = scenario.disk().kill();
        diskSetup.accept(disk);
        var member = new ScriptedFollower(scenario, disk);
        disk.failAt(disk.operations() + operation, fault);
        try {
            installAndAppend(member);
        } catch (SimulatedCrash | IOException expected) {
            // The snapshot was rejected, or the member failed. It may crash here in both cases.
        }
        for (var recoveredDisk : List.of(disk.crash(), disk.kill())) {
            assertRecovers(scenario, reference, recoveredDisk, member.acknowledgedIndex);
        }
    }

    private static void assertRecovers(Scenario scenario, Reference reference, FakeDisk disk, long acknowledgedIndex)
            throws Exception {
        try (var member = new ScriptedFollower(scenario, disk)) {
            member.runUntilIdle();
            assertThat(member.engine.state().status().lastIndex())
                    .as("what was promised")
                    .isGreaterThanOrEqualTo(acknowledgedIndex);
            long revision = member.revision();
            if (revision != reference.revisionBefore()) {
                assertThat(revision).isBetween(reference.installedRevision(), reference.lastRevision());
            }
            assertThat(member.hash(revision))
                    .isEqualTo(reference.referenceMember().hash(revision));
            installAndAppend(member);
            assertThat(member.revision()).isEqualTo(reference.lastRevision());
            assertThat(member.hash(0)).isEqualTo(reference.referenceMember().hash(0));
            assertNoLeftoverFiles(disk);
        }
        try (var restarted = new ScriptedFollower(scenario, disk)) {
            restarted.runUntilIdle();
            assertThat(restarted.hash(0)).isEqualTo(reference.referenceMember().hash(0));
        }
    }

    private static void assertNoLeftoverFiles(FakeDisk disk) throws IOException {
        assertThat(disk.list(SteppedEngine.SNAP_DIR))
                .noneMatch(name -> name.startsWith("tmp") || name.endsWith(".snap.db"));
    }

    @ParameterizedTest
    @EnumSource(FormerRole.class)
    void snapshotInstallIsAtomicUnderCrashAtAnyDiskOperation(FormerRole formerRole) throws Exception {
        injectAtEveryOperation(Scenario.of(formerRole), Fault.CRASH, _ -> {}, 2);
    }

    @ParameterizedTest
    @EnumSource(FormerRole.class)
    void snapshotInstallRecoversFromIoErrorAtAnyDiskOperation(FormerRole formerRole) throws Exception {
        injectAtEveryOperation(Scenario.of(formerRole), Fault.IO_ERROR, _ -> {}, 1);
    }

    @ParameterizedTest
    @EnumSource(FormerRole.class)
    void snapshotInstallRecoversFromFullDiskAtAnyDiskOperation(FormerRole formerRole) throws Exception {
        injectAtEveryOperation(Scenario.of(formerRole), Fault.NO_SPACE, _ -> {}, 1);
    }

    /// Checks the test itself: it must fail when a required fsync is skipped.
    @ParameterizedTest
    @EnumSource(SkippedSync.class)
    void crashInjectionDetectsSkippedFsync(SkippedSync unsynced) throws Exception {
        var scenario = Scenario.of(FormerRole.FOLLOWER);
        assertThatThrownBy(() -> injectAtEveryOperation(
                        scenario,
                        Fault.CRASH,
                        disk -> disk.skipSyncs(path -> path.toString().matches(unsynced.pathPattern)),
                        30))
                .isInstanceOf(AssertionError.class);
    }

    enum SkippedSync {
        DATABASE(".*/tmp[0-9]+"),
        DIRECTORY(".*/member/snap"),
        SNAPSHOT(".*\\.snap"),
        WAL(".*\\.wal");

        private final String pathPattern;

        SkippedSync(String pathPattern) {
            this.pathPattern = pathPattern;
        }
    }
}
