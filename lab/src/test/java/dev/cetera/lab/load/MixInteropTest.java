package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class MixInteropTest {
    @Test
    void soakSamplesResourcesWhileAllLoadsRun(@TempDir Path dir) {
        var result = Commands.run(
                new Pauses(Commands.serverOptions()),
                "--dir=" + dir,
                "--mix=all,delete",
                "--soak",
                "--least=2",
                "--warm-up=0",
                "--readers=200",
                "--steady-readers=5",
                "--watch-keys=100",
                "--scan-keys=1000",
                "--revoke-keys=1000",
                "--delete-keys=1000");

        assertThat(result.out())
                .as(result.err())
                .contains("cetera until ", "| delete: p99")
                .doesNotContain("the load ");
        var figures = Commands.figures(result.out().substring(result.out().indexOf("| Measurement")));
        assertThat(figures)
                .hasEntrySatisfying(
                        "all: peak open files",
                        row -> assertThat(row.getFirst()).isGreaterThan(200));
    }
}
