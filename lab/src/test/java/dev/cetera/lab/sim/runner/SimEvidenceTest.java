package dev.cetera.lab.sim.runner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.sim.ClusterSimulation;
import dev.cetera.lab.sim.InjectedBug;
import dev.cetera.lab.sim.Simulation;
import dev.cetera.lab.sim.event.SimulationFailure;
import dev.cetera.lab.sim.event.Trace;
import dev.cetera.testkit.TestScope;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("release")
class SimEvidenceTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @BeforeAll
    static void disableLogging() {
        SimCommand.disableLogging();
    }

    @Test
    void failureSavesTheReplayCommandTraceHistoryAndDisks() throws IOException {
        var failure = LongStream.range(0, 40)
                .mapToObj(SimEvidenceTest::clusterFailure)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
        var directory = SimEvidence.write(failure, scope.directory());
        SimEvidence.replay(failure, directory);
        var failureReport = Files.readString(directory.resolve(SimEvidence.FAILURE_FILE));
        assertThat(failureReport)
                .contains(String.valueOf(
                        Objects.requireNonNull(failure.getCause()).getMessage()))
                .contains("bin/lab sim --members 3 --seed " + failure.seed() + " --seeds 1")
                .contains("trace %016x".formatted(failure.artifacts().traceHash()))
                .contains("a replay reproduced the failure");
        assertThat(directory.resolve(SimEvidence.TRACE_FILE)).isNotEmptyFile();
        assertThat(Files.readString(directory.resolve(SimEvidence.TRACE_FILE)))
                .as("all of the trace, up to the end")
                .contains(" m1 starts")
                .endsWith(failure.artifacts().lastLines());
        assertThat(directory.resolve(SimEvidence.HISTORY_FILE)).isNotEmptyFile();
        for (var member : new String[] {"m1", "m2", "m3"}) {
            assertThat(directory.resolve(SimEvidence.DISKS_DIR).resolve(member).resolve("data/member/snap/db"))
                    .isNotEmptyFile();
        }
    }

    @Test
    void singleMemberFailureSavesItsDiskAndReplacesOldEvidence() throws IOException {
        var failure = LongStream.range(0, 400)
                .mapToObj(SimEvidenceTest::singleMemberFailure)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
        var directory = SimEvidence.write(failure, scope.directory());
        var staleFile =
                Files.createFile(directory.resolve(SimEvidence.DISKS_DIR).resolve("old"));
        assertThat(SimEvidence.write(failure, scope.directory())).isEqualTo(directory);
        assertThat(staleFile).doesNotExist();
        assertThat(directory.resolve(SimEvidence.DISKS_DIR).resolve("alone")).isNotEmptyDirectory();
        var failureReport = directory.resolve(SimEvidence.FAILURE_FILE);
        assertThat(failureReport)
                .content()
                .contains("bin/lab sim --members 1 --seed " + failure.seed() + " --seeds 1")
                .doesNotContain("a replay");
        SimEvidence.replay(failure, directory);
        assertThat(failureReport).content().endsWith("a replay reproduced the failure\n");
    }

    private static @Nullable SimulationFailure singleMemberFailure(long seed) {
        try {
            var _ = Simulation.run(seed, disk -> {
                disk.skipSyncs(path -> path.toString().endsWith(".wal"));
                return disk;
            });
            return null;
        } catch (SimulationFailure e) {
            return e;
        }
    }

    private static @Nullable SimulationFailure clusterFailure(long seed) {
        try {
            ClusterSimulation.run(seed, 3, InjectedBug.ENTRIES_NOT_PERSISTED, Trace.Reader.NONE);
            return null;
        } catch (SimulationFailure e) {
            return e;
        }
    }
}
