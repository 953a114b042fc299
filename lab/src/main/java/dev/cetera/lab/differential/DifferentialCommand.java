package dev.cetera.lab.differential;

import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.differential.Runner.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab differential` command. Confined to the main thread.
@Command(
        name = "differential",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Runs random histories through a mixed and an all-Go cluster, and compares responses and state.",
        mixinStandardHelpOptions = true)
public final class DifferentialCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Option(names = "--release", paramLabel = "RELEASE", description = "The release of the Go members, 3.3 to 3.7.")
    private @Nullable String release;

    @Option(names = "--seed", paramLabel = "N", description = "The first seed (default: a random one).")
    private long seed = ThreadLocalRandom.current().nextLong(1_000_000_000L);

    @Option(names = "--seeds", paramLabel = "N", description = "The number of histories (default: 1).")
    private @Nullable Integer seeds;

    @Option(names = "--minutes", paramLabel = "M", description = "Start histories until this time has passed.")
    private @Nullable Double minutes;

    @Option(names = "--script", paramLabel = "FILE", description = "Replay this script, in place of --release.")
    private @Nullable Path script;

    @Option(names = "--print", description = "Print the scripts of the seeds, and run nothing.")
    private boolean print;

    @Option(
            names = "--shrink-minutes",
            paramLabel = "M",
            description = "The time for shrinking each failure; 0 turns it off (default: ${DEFAULT-VALUE}).")
    private double shrinkMinutes = 5;

    @Option(names = "--keep-going", description = "Continue with the next seed after a failure.")
    private boolean keepGoing;

    @Option(names = "--cetera", paramLabel = "PROGRAM", description = "The program under test (default: bin/cetera).")
    private @Nullable Path cetera;

    @Option(names = "--dir", description = "Parent of the data directories (default: the temporary directory).")
    private Path dir = Path.of(System.getProperty("java.io.tmpdir"));

    @Override
    public Integer call() throws IOException {
        require((release == null) != (script == null), "expected either --release or --script");
        require(seeds == null || minutes == null, "expected either --seeds or --minutes");
        require(seeds == null || seeds > 0, "--seeds " + seeds + ": expected at least 1");
        require(minutes == null || minutes > 0, "--minutes " + minutes + ": expected more than 0");
        require(!print || (release != null && minutes == null), "--print: expected --release, and no --minutes");
        if (script != null) {
            String text = Files.readString(script);
            Script parsed = parse("--script " + script + ": ", () -> ScriptFormat.parse(text));
            return run(runner -> runner.run("script", parsed));
        }
        Release parsed = parse("--", () -> Release.parse(Objects.requireNonNull(release)));
        if (print) {
            for (long i = 0; i < count(); i++) {
                command().getOut().print(ScriptFormat.print(HistoryGenerator.generate(parsed, seed + i)));
            }
            command().getOut().flush();
            return 0;
        }
        return run(runner -> runSeeds(runner, parsed));
    }

    private interface Histories {
        void runWith(Runner runner) throws IOException;
    }

    private int run(Histories histories) throws IOException {
        Path root = Files.createTempDirectory(Files.createDirectories(dir), "cetera-differential-");
        var runner =
                new Runner(program(), root, duration(shrinkMinutes), command().getOut());
        histories.runWith(runner);
        runner.printSummary();
        try (var keptFiles = Files.list(root)) {
            if (keptFiles.findAny().isEmpty()) {
                Files.delete(root);
            }
        }
        if (runner.count(Verdict.FAILED) > 0) {
            return 1;
        }
        if (runner.count(Verdict.PASSED) == 0) {
            throw new IOException("no history ran to its end");
        }
        return 0;
    }

    private void runSeeds(Runner runner, Release goRelease) throws IOException {
        long start = System.nanoTime();
        for (long i = 0; i < count(); i++) {
            Verdict verdict =
                    runner.run(goRelease + "-seed-" + (seed + i), HistoryGenerator.generate(goRelease, seed + i));
            boolean timeIsUp = minutes != null
                    && System.nanoTime() - start > duration(minutes).toNanos();
            if (timeIsUp || (verdict == Verdict.FAILED && !keepGoing)) {
                return;
            }
        }
    }

    private long count() {
        return minutes != null ? Long.MAX_VALUE : Objects.requireNonNullElse(seeds, 1);
    }

    private Program program() {
        Program defaultProgram = Program.underTest();
        return cetera == null
                ? defaultProgram
                : new Program(defaultProgram.name(), List.of(cetera.toString()), defaultProgram.environment());
    }

    private static Duration duration(double minutes) {
        return Duration.ofMillis((long) (minutes * 60_000));
    }

    private <T> T parse(String prefix, Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command(), prefix + e.getMessage());
        }
    }

    private void require(boolean condition, String message) {
        if (!condition) {
            throw new ParameterException(command(), message);
        }
    }

    private CommandLine command() {
        return Objects.requireNonNull(spec).commandLine();
    }
}
