package dev.cetera.lab.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Evidence;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SimEvidenceTest {
    @RegisterExtension
    final Evidence evidence = new Evidence();

    @BeforeAll
    static void silence() {
        SimCommand.silence();
    }

    @Test
    void aFailureLeavesAllThatOneNeedsToSeeItAgain() throws IOException {
        var failure = LongStream.range(0, 40)
                .mapToObj(SimEvidenceTest::failure)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
        var directory = SimEvidence.write(failure, evidence.directory());
        SimEvidence.replay(failure, directory);
        var complaint = Files.readString(directory.resolve(SimEvidence.COMPLAINT));
        assertThat(complaint)
                .contains(String.valueOf(
                        Objects.requireNonNull(failure.getCause()).getMessage()))
                .contains("bin/lab sim --members 3 --seed " + failure.seed() + " --seeds 1")
                .contains("trace %016x".formatted(failure.remains().traceHash()))
                .contains("a replay reproduced the failure");
        assertThat(directory.resolve(SimEvidence.TRACE)).isNotEmptyFile();
        assertThat(Files.readString(directory.resolve(SimEvidence.TRACE)))
                .as("all of the trace, up to the end")
                .contains(" m1 starts")
                .endsWith(failure.remains().lastLines());
        assertThat(directory.resolve(SimEvidence.HISTORY)).isNotEmptyFile();
        for (var member : new String[] {"m1", "m2", "m3"}) {
            assertThat(directory.resolve(SimEvidence.DISKS).resolve(member).resolve("data/member/snap/db"))
                    .isNotEmptyFile();
        }
    }

    @Test
    void aMemberAloneLeavesItsDiskAndNothingOfAnEarlierFailureStays() throws IOException {
        var failure = LongStream.range(0, 400)
                .mapToObj(SimEvidenceTest::failureAlone)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
        var directory = SimEvidence.write(failure, evidence.directory());
        var old = Files.createFile(directory.resolve(SimEvidence.DISKS).resolve("old"));
        assertThat(SimEvidence.write(failure, evidence.directory())).isEqualTo(directory);
        assertThat(old).doesNotExist();
        assertThat(directory.resolve(SimEvidence.DISKS).resolve("alone")).isNotEmptyDirectory();
        var complaint = directory.resolve(SimEvidence.COMPLAINT);
        assertThat(complaint)
                .content()
                .contains("bin/lab sim --members 1 --seed " + failure.seed() + " --seeds 1")
                .doesNotContain("a replay");
        SimEvidence.replay(failure, directory);
        assertThat(complaint).content().endsWith("a replay reproduced the failure\n");
    }

    private static @Nullable SimulationFailure failureAlone(long seed) {
        try {
            var _ = Simulation.run(seed, disk -> {
                disk.skipSyncs(path -> path.toString().endsWith(".wal"));
                return disk;
            });
            return null;
        } catch (SimulationFailure failed) {
            return failed;
        }
    }

    private static @Nullable SimulationFailure failure(long seed) {
        try {
            ClusterSimulation.run(seed, 3, InjectedBug.ENTRIES_NOT_PERSISTED, Trace.Reader.NOBODY);
            return null;
        } catch (SimulationFailure failed) {
            return failed;
        }
    }
}
