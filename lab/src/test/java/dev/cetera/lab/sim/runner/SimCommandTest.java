package dev.cetera.lab.sim.runner;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

@Tag("release")
class SimCommandTest {
    @Test
    void exitsWithZeroWhenNoInvariantIsViolated() {
        assertThat(run("--members=1", "--seed=0", "--seeds=2")).isZero();
    }

    @Test
    void zeroSeedsIsAUsageError() {
        assertThat(run("--seeds=0")).isEqualTo(CommandLine.ExitCode.USAGE);
    }

    private static int run(String... arguments) {
        return new CommandLine(new SimCommand()).execute(arguments);
    }
}
