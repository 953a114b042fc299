package dev.cetera.lab.micro;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.runner.BenchmarkList;
import org.openjdk.jmh.runner.BenchmarkListEntry;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.format.OutputFormat;
import org.openjdk.jmh.runner.format.OutputFormatFactory;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `bin/lab micro` command, which runs the JMH microbenchmarks.
@Command(
        name = "micro",
        sortOptions = false,
        usageHelpWidth = 110,
        description = "Runs microbenchmarks that measure the CPU time and memory of single operations. The"
                + " benchmarks are the *Bench classes in the tests of raft, storage and state.",
        mixinStandardHelpOptions = true)
public final class MicroCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(
            paramLabel = "REGEX",
            description = "Run only the benchmarks whose full name contains a match (default: all).")
    private List<String> regexes = new ArrayList<>();

    @Option(names = "--list", description = "List the benchmarks without running them.")
    private boolean list;

    @Option(
            names = "--forks",
            description = "Fresh JVMs per benchmark, run in sequence; 0 uses this JVM (default: ${DEFAULT-VALUE}).")
    private int forks = 1;

    @Option(names = "--warm-up", description = "Warm-up iterations (default: ${DEFAULT-VALUE}).")
    private int warmUpIterations = 3;

    @Option(names = "--iterations", description = "Measured iterations per JVM (default: ${DEFAULT-VALUE}).")
    private int iterations = 5;

    @Option(
            names = "--seconds",
            description = "Seconds per iteration (default: ${DEFAULT-VALUE}).",
            paramLabel = "SECONDS")
    private double seconds = 1;

    @Option(names = "--log", paramLabel = "FILE", description = "File for JMH's output (default: discarded).")
    private @Nullable Path log;

    @Override
    public Integer call() throws IOException {
        var selected = selectBenchmarks();
        var out = Objects.requireNonNull(spec).commandLine().getOut();
        if (list) {
            selected.forEach(out::println);
            out.flush();
            return 0;
        }
        if (seconds <= 0 || iterations < 1 || warmUpIterations < 0 || forks < 0) {
            throw usageError("--seconds and --iterations: expected more than 0, --warm-up and --forks at least 0");
        }
        var iterationTime = TimeValue.milliseconds(Math.max(1, Math.round(seconds * 1000)));
        var options = new OptionsBuilder()
                .forks(forks)
                .warmupIterations(warmUpIterations)
                .warmupTime(iterationTime)
                .measurementIterations(iterations)
                .measurementTime(iterationTime)
                .addProfiler(GCProfiler.class)
                .shouldFailOnError(true);
        selected.forEach(name -> options.include("^" + Pattern.quote(name) + "$"));
        try (var file = log == null ? OutputStream.nullOutputStream() : Files.newOutputStream(log)) {
            var results = new Runner(options.build(), new Table(out, jmhOutput(file))).run();
            return results.size() == selected.size() ? 0 : 1;
        } catch (RunnerException e) {
            throw new IOException(e.getMessage() + " (use --log FILE for details)", e);
        }
    }

    private static OutputFormat jmhOutput(OutputStream sink) {
        return OutputFormatFactory.createFormatInstance(
                new PrintStream(sink, true, StandardCharsets.UTF_8), VerboseMode.NORMAL);
    }

    /// Returns the full names of the selected benchmarks, sorted.
    private List<String> selectBenchmarks() {
        try {
            var patterns = regexes.stream().map(Pattern::compile).toList();
            var benchmarks =
                    BenchmarkList.defaultList().getAll(jmhOutput(OutputStream.nullOutputStream()), List.of()).stream()
                            .map(BenchmarkListEntry::getUsername)
                            .sorted()
                            .toList();
            var selected = benchmarks.stream()
                    .filter(name -> patterns.isEmpty()
                            || patterns.stream()
                                    .anyMatch(pattern -> pattern.matcher(name).find()))
                    .toList();
            if (selected.isEmpty()) {
                throw usageError(String.join(" ", regexes) + ": matches no benchmark; see --list");
            }
            return selected;
        } catch (PatternSyntaxException e) {
            throw usageError(e.getPattern() + ": " + e.getDescription());
        }
    }

    private ParameterException usageError(String message) {
        return new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
    }
}
