package dev.cetera.ctl.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.disk.Disk;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Kept chains and the doubt about the latest state, under retention in both formats.
final class HistoriesTest {
    private static final Path ROOT = Path.of("/var");
    private static final long BUMP = 1_000_000_000;

    private static List<Integer> kept(ModelBackup backup) throws IOException {
        return new Histories(backup.catalog())
                .kept().stream().map(history -> history.chain().number()).toList();
    }

    private static boolean isInDoubt(ModelBackup backup) throws IOException {
        return new Histories(backup.catalog()).doubtAboutLatest().isPresent();
    }

    /// Returns a backup whose chain 1 has snapshots of revisions 1 and 3, and ends at 5.
    private static ModelBackup recorded(ModelBackup.Format format, Disk disk) throws IOException {
        var backup = new ModelBackup(format, disk, ROOT);
        backup.start(Gap.NONE, 1, 1).snapshot().write(2).snapshot().write(2);
        return backup;
    }

    @ParameterizedTest
    @CsvSource({
        "COMPACTED, 1, 9, false, false",
        "MISSING_EVENTS, 1, 9, false, false",
        "DAMAGED_LOG, 1, 5, false, false",
        "DAMAGED_LOG, 1, 1, true, true",
        "DAMAGED_LOG, 2, 9, true, false",
        "MISSING_EVENTS, 1, 4, true, true",
        "REVISION_DECREASED, 1, 1, true, true",
        "OTHER_CLUSTER, 2, 1, true, true",
        "OTHER_CLUSTER, 2, 5, true, false",
        "OTHER_HISTORY, 1, 9, true, false",
        "OTHER_CLUSTER, 2, 1000000001, true, false",
        "COMPACTED, 1, 1000000003, true, false"
    })
    void theVerdictOnAGapOutlastsTheStartOfTheNextChain(
            Gap gap, long clusterId, long revision, boolean isKept, boolean isInDoubt) throws IOException {
        for (var format : ModelBackup.Format.values()) {
            try (var backup = recorded(format, new FakeDisk(1))) {
                backup.start(gap, clusterId, revision);
                assertThat(isInDoubt(backup)).isEqualTo(isInDoubt);
                backup.snapshot().write(9).snapshot().write(1).write(1).expire();

                assertThat(backup.catalog().chains().getLast().firstRevision()).isGreaterThan(revision + 5);
                assertThat(isInDoubt(backup)).isEqualTo(isInDoubt);
                assertThat(kept(backup)).isEqualTo(isKept ? List.of(1) : List.of());
                assertThat(backup.ranges()).hasSize(isKept ? 2 : 1).startsWith(isKept ? "1: 3-5" : backup.lastRange());
            }
        }
    }

    /// What the operator knows about a history.
    private static final class Past {
        int lastRestorable;
        String lastRange = "";
        boolean released;
        boolean fell;
        boolean restored;
    }

    @ParameterizedTest
    @EnumSource
    void theLastStateOfEachHistoryStaysUntilItIsReleased(ModelBackup.Format format) {
        Seeds.forEach(40, seed -> {
            var random = new Random(seed);
            try (var backup = new ModelBackup(format, new FakeDisk(seed), ROOT)) {
                backup.start(Gap.NONE, 1, 1);
                var pasts = new ArrayList<>(List.of(new Past()));
                for (int step = 0; step < 30; step++) {
                    takeRandomStep(backup, pasts, random);
                    var current = pasts.getLast();
                    if (current.lastRestorable == backup.chain()) {
                        current.lastRange = backup.lastRange();
                    }
                    assertMatches(backup, pasts);
                }
                for (int chain : kept(backup)) {
                    backup.release(chain);
                }
                backup.write(1).snapshot().write(1).write(1).expire();
                assertThat(backup.catalog().chains()).extracting(Chain::number).containsExactly(backup.chain());
                assertThat(backup.catalog().markers()).isEmpty();
            }
        });
    }

    private static void takeRandomStep(ModelBackup backup, List<Past> pasts, Random random) throws IOException {
        var next = new Past();
        long clusterId = backup.clusterId();
        switch (random.nextInt(14)) {
            case 0 -> {
                if (backup.revision() == 1) {
                    return;
                }
                boolean sameId = random.nextBoolean();
                backup.start(sameId ? Gap.REVISION_DECREASED : Gap.OTHER_CLUSTER, clusterId + (sameId ? 0 : 1), 1);
                next.fell = true;
                pasts.add(next);
            }
            case 1 -> {
                backup.start(Gap.OTHER_CLUSTER, clusterId + 1, backup.catalog().highestRevision() + BUMP);
                next.restored = true;
                pasts.add(next);
            }
            case 2 -> {
                backup.start(Gap.COMPACTED, clusterId, backup.revision() + BUMP); // a recovery
                pasts.add(next);
            }
            case 3 -> backup.start(Gap.COMPACTED, clusterId, backup.revision() + 2);
            case 4 -> {
                var past = pasts.get(random.nextInt(pasts.size()));
                if (kept(backup).contains(past.lastRestorable)) {
                    backup.release(past.lastRestorable);
                    past.released = true;
                }
            }
            case 5, 6, 7 -> {
                backup.snapshot();
                pasts.getLast().lastRestorable = backup.chain();
            }
            case 8, 9, 10 -> backup.write(1 + random.nextInt(5));
            default -> backup.expire();
        }
    }

    private static void assertMatches(ModelBackup backup, List<Past> pasts) throws IOException {
        var expected = new TreeMap<Integer, String>();
        boolean inDoubt = false;
        boolean restored = false;
        for (int index = 0; index < pasts.size(); index++) {
            var past = pasts.get(index);
            if (past.fell) {
                inDoubt = !expected.isEmpty();
                restored = false;
            }
            restored |= past.restored;
            // A restore ends the doubt with the first snapshot that is still there.
            int chain = past.lastRestorable;
            inDoubt &= !(restored && backup.ranges().stream().anyMatch(range -> range.startsWith(chain + ":")));
            if (index < pasts.size() - 1 && chain > 0 && !past.released) {
                expected.put(chain, past.lastRange);
            }
        }
        assertThat(kept(backup)).containsExactlyElementsOf(expected.keySet());
        assertThat(isInDoubt(backup)).isEqualTo(inDoubt);
        for (var history : new Histories(backup.catalog()).kept()) {
            var chain = history.chain();
            assertThat(chain.problems()).isEmpty();
            assertThat(chain.number() + ": " + chain.snapshots().getLast().revision() + "-"
                            + chain.ranges().getLast().lastRevision())
                    .isEqualTo(expected.get(chain.number()));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aCrashDuringRetentionLosesNeitherTheChainNorTheDoubt(ModelBackup.Format format) throws IOException {
        var disk = new FakeDisk(1);
        try (var backup = recorded(format, disk)) {
            backup.start(Gap.OTHER_CLUSTER, 2, 1)
                    .snapshot()
                    .write(9)
                    .snapshot()
                    .write(1)
                    .write(1);
        }
        var faultlessDisk = disk.copy();
        long first;
        long last;
        try (var backup = new ModelBackup(format, faultlessDisk, ROOT)) {
            first = faultlessDisk.operations() + 1;
            backup.expire();
            last = faultlessDisk.operations();
        }
        assertThat(last).isGreaterThan(first);
        for (long operation = first; operation <= last; operation++) {
            var failingDisk = disk.copy();
            var backup = new ModelBackup(format, failingDisk, ROOT);
            failingDisk.failAt(operation, Fault.CRASH);
            assertThatThrownBy(backup::expire).isInstanceOf(SimulatedCrash.class);
            try (var recovered = new ModelBackup(format, failingDisk.crash(), ROOT)) {
                assertThat(recovered.expire().ranges()).containsExactly("1: 3-5", "2: 10-12");
                assertThat(isInDoubt(recovered)).as("at %d", operation).isTrue();
            }
        }
    }

    @Test
    void aDamagedLastSnapshotKeepsTheOneBeforeItEvenInAnEarlierChain() throws IOException {
        var disk = new FakeDisk(1);
        try (var backup = recorded(ModelBackup.Format.DIRECTORY, disk)) {
            backup.start(Gap.COMPACTED, 1, 7).snapshot();
            disk.flipBit(
                    backup.catalog().chains().getLast().snapshots().getLast().path(), 100, 0);
            backup.start(Gap.REVISION_DECREASED, 1, 1).snapshot().expire();

            assertThat(backup.ranges()).containsExactly("1: 3-5", "2: 7-7", "3: 1-1");
        }
    }
}
