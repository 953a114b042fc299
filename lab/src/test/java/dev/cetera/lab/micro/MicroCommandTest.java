package dev.cetera.lab.micro;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("release")
class MicroCommandTest {
    /// Runs the benchmarks whose setup is quick. Their results are not checked, because the machine may be busy.
    @Test
    void argumentsReachJmh(@TempDir Path directory) throws IOException {
        var results = directory.resolve("results.csv");
        var arguments = "-f 0 -wi 0 -i 1 -r 10ms -v SILENT -rf csv -rff " + results + " Raft Tail EventBench.enc";

        assertThat(new CommandLine(new MicroCommand()).execute(arguments.split(" ", -1)))
                .isZero();

        assertThat(Files.readString(results))
                .contains("raft.RaftBench.committedByThreeVoters", "mvcc.TailBench.", "watch.EventBench.enc")
                .doesNotContain("WalBench");
    }
}
