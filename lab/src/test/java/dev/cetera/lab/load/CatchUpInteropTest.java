package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("release")
class CatchUpInteropTest {
    @Test
    void allPhasesReportBothServersAndKeepOnlyTheFilledStore(@TempDir Path dir) throws IOException {
        var result = Commands.run(
                new CatchUp(Commands.serverOptions()),
                "--against=etcd-3.7",
                "--dir=" + dir,
                "--filled=" + dir.resolve("filled"),
                "--keys=500",
                "--write-rate=100000",
                "--warm-up=0",
                "--absence=0");
        assertThat(result.code()).as(result.err()).isZero();
        var figures = Commands.figures(result.out());
        for (var title : List.of("join, s", "return, s", "first start on etcd's directory, s")) {
            assertThat(figures.get(title)).as(title).hasSize(3).allMatch(seconds -> seconds > 0);
        }
        assertThat(figures.get("return: snapshots")).containsExactly(0.0, 0.0);
        assertThat(figures).containsKey("first start with kills, s");
        try (var remainingFiles = Files.list(dir)) {
            assertThat(remainingFiles).containsExactly(dir.resolve("filled"));
        }
    }
}
