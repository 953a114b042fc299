package dev.cetera.node.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.node.engine.ScriptedFollower.Lagging;
import dev.cetera.node.engine.ScriptedFollower.Scene;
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
    private static boolean run(ScriptedFollower member) throws Exception {
        member.settle();
        member.receive();
        member.settle();
        member.follow(ENTRIES);
        member.settle();
        member.engine.timers().commit();
        member.settle();
        return member.fatal.isEmpty();
    }

    private record Reference(long before, long installed, long last, ScriptedFollower whole) {}

    private static Reference reference(Scene scene) throws Exception {
        var member = new ScriptedFollower(scene, scene.disk().kill());
        member.settle();
        long before = member.revision();
        member.receive();
        member.settle();
        long installed = member.revision();
        assertThat(installed).isGreaterThan(before);
        member.follow(ENTRIES);
        member.settle();
        assertThat(member.revision()).isEqualTo(installed + ENTRIES);
        return new Reference(before, installed, member.revision(), member);
    }

    private static long operations(Scene scene) throws Exception {
        var disk = scene.disk().kill();
        try (var member = new ScriptedFollower(scene, disk)) {
            long before = disk.operations();
            run(member);
            return disk.operations() - before;
        }
    }

    private static void sweep(Scene scene, Fault fault, Consumer<FakeDisk> breakage, int outcomes) throws Exception {
        var reference = reference(scene);
        long operations = operations(scene);
        assertThat(operations).isGreaterThan(25);
        for (int outcome = 0; outcome < outcomes; outcome++) {
            for (long n = 1; n <= operations; n++) {
                var what = fault + " at operation " + n + ", outcome " + outcome;
                try {
                    tryAt(scene, reference, n, fault, breakage);
                } catch (Exception | AssertionError failed) {
                    throw new AssertionError(what, failed);
                }
            }
        }
    }

    private static void tryAt(Scene scene, Reference reference, long n, Fault fault, Consumer<FakeDisk> breakage)
            throws Exception {
        var disk = scene.disk().kill();
        breakage.accept(disk);
        var member = new ScriptedFollower(scene, disk);
        disk.failAt(disk.operations() + n, fault);
        try {
            run(member);
        } catch (SimulatedCrash | IOException expected) {
            // The snapshot was rejected, or the member failed. It may crash here in both cases.
        }
        for (var after : List.of(disk.crash(), disk.kill())) {
            startsAgain(scene, reference, after, member.acknowledged);
        }
    }

    private static void startsAgain(Scene scene, Reference reference, FakeDisk disk, long promised) throws Exception {
        try (var member = new ScriptedFollower(scene, disk)) {
            member.settle();
            assertThat(member.engine.state().status().lastIndex())
                    .as("what was promised")
                    .isGreaterThanOrEqualTo(promised);
            long revision = member.revision();
            if (revision != reference.before()) {
                assertThat(revision).isBetween(reference.installed(), reference.last());
            }
            assertThat(member.hash(revision)).isEqualTo(reference.whole().hash(revision));
            run(member);
            assertThat(member.revision()).isEqualTo(reference.last());
            assertThat(member.hash(0)).isEqualTo(reference.whole().hash(0));
            assertNothingIsLeft(disk);
        }
        try (var again = new ScriptedFollower(scene, disk)) {
            again.settle();
            assertThat(again.hash(0)).isEqualTo(reference.whole().hash(0));
        }
    }

    private static void assertNothingIsLeft(FakeDisk disk) throws IOException {
        assertThat(disk.list(SteppedEngine.SNAP))
                .noneMatch(name -> name.startsWith("tmp") || name.endsWith(".snap.db"));
    }

    @ParameterizedTest
    @EnumSource(Lagging.class)
    void aCrashAnywhereLeavesTheMemberBeforeOrBehindTheSnapshot(Lagging how) throws Exception {
        sweep(Scene.of(how), Fault.CRASH, _ -> {}, 2);
    }

    @ParameterizedTest
    @EnumSource(Lagging.class)
    void anErrorAnywhereIsSurvivedOrEndsTheMemberInGoodOrder(Lagging how) throws Exception {
        sweep(Scene.of(how), Fault.IO_ERROR, _ -> {}, 1);
    }

    @ParameterizedTest
    @EnumSource(Lagging.class)
    void aFullDiskAnywhereIsSurvivedOrEndsTheMemberInGoodOrder(Lagging how) throws Exception {
        sweep(Scene.of(how), Fault.NO_SPACE, _ -> {}, 1);
    }

    /// Checks the test itself: it must fail when a required fsync is skipped.
    @ParameterizedTest
    @EnumSource(Unsynced.class)
    void theSweepNoticesWhatIsNotSynced(Unsynced what) throws Exception {
        var scene = Scene.of(Lagging.FOLLOWED);
        assertThatThrownBy(() -> sweep(
                        scene,
                        Fault.CRASH,
                        disk -> disk.skipSyncs(path -> path.toString().matches(what.paths)),
                        30))
                .isInstanceOf(AssertionError.class);
    }

    enum Unsynced {
        DATABASE(".*/tmp[0-9]+"),
        DIRECTORY(".*/member/snap"),
        SNAPSHOT(".*\\.snap"),
        LOG(".*\\.wal");

        private final String paths;

        Unsynced(String paths) {
            this.paths = paths;
        }
    }
}
