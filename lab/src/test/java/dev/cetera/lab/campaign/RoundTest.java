package dev.cetera.lab.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.lab.cluster.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Rounds that fail with an [java.io.IOException], because the server binary does not exist.
@Tag("release")
class RoundTest {
    private static final long SEED = 7;

    @TempDir
    private Path directory = Path.of("");

    private Settings settings() {
        return new Settings(
                new Program("none", List.of("/nowhere/none"), Map.of()),
                1,
                Duration.ZERO,
                Duration.ofSeconds(1),
                Duration.ofSeconds(1),
                SEED,
                directory,
                Set.of(),
                Settings.FileRetention.DELETED);
    }

    private void assertRoundFails() {
        assertThatThrownBy(() -> Round.run(settings(), SEED, directory, _ -> {}, _ -> {}))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("/nowhere/none");
    }

    @Test
    void theReplayCommandDisablesTheSameFaults() {
        assertThat(settings().replayCommand(SEED)).endsWith(" --election-timeout 1000 --without DISKS,CLOCKS");
    }

    @Test
    void roundFailureIsThrownAndSavedWithTheReplayCommand() {
        assertRoundFails();
        assertThat(directory.resolve("broken.txt")).content().contains("/nowhere/none");
        assertThat(directory.resolve("events.txt"))
                .content()
                .contains("/nowhere/none", "to reproduce: " + settings().replayCommand(SEED));
    }

    @Test
    void failureIsThrownEvenIfArtifactsCannotBeSaved() throws Exception {
        Files.createDirectory(directory.resolve("broken.txt"));
        assertRoundFails();
        assertThat(directory.resolve("events.txt")).content().contains("cannot save all evidence");
    }
}
