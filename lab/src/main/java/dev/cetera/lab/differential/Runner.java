package dev.cetera.lab.differential;

import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.cluster.Program;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;

/// Replays histories, classifies and prints their results, and shrinks those that fail. Not thread-safe.
final class Runner {
    enum Verdict {
        PASSED,
        FAILED,
        /// The all-Go cluster crashed or diverged.
        ETCD_BUG,
        /// Every attempt timed out, but the mixed cluster never failed at the same step twice in a row.
        INCONCLUSIVE
    }

    /// The maximum number of attempts for a history that times out. Any other difference fails immediately.
    private static final int ATTEMPTS = 3;

    private final Program cetera;
    private final Path directory;
    private final Duration shrinkTime;
    private final PrintWriter out;
    private final Map<Verdict, Integer> verdicts = new EnumMap<>(Verdict.class);
    private final Map<KnownDifference, Integer> differenceCounts = new EnumMap<>(KnownDifference.class);
    private long calls;
    private long lifeCycleSteps;

    /// Creates a runner.
    ///
    /// @param directory receives a subdirectory for each history that does not pass
    Runner(Program cetera, Path directory, Duration shrinkTime, PrintWriter out) {
        this.cetera = cetera;
        this.directory = directory;
        this.shrinkTime = shrinkTime;
        this.out = out;
    }

    Verdict run(String name, Script script) throws IOException {
        long start = System.nanoTime();
        Path runDirectory = directory.resolve(name);
        Report report = replay(script, runDirectory);
        boolean confirmed = false;
        for (int attempt = 1; report.timedOut() && !confirmed && attempt < ATTEMPTS; attempt++) {
            out.println(name + ": repeating after a timeout");
            print(report);
            Report previous = report;
            report = replay(script, runDirectory);
            confirmed = failAtSameStep(previous, report);
        }
        Verdict verdict = report.timedOut() && !confirmed ? Verdict.INCONCLUSIVE : verdictOf(report);
        count(verdict, report);
        out.printf(
                "%s: %s; %d calls, %d life-cycle steps, %d s%n",
                name,
                verdict,
                report.calls(),
                report.lifeCycleSteps(),
                Duration.ofNanos(System.nanoTime() - start).toSeconds());
        print(report);
        if (verdict == Verdict.PASSED) {
            Directories.delete(runDirectory);
        } else {
            Files.writeString(runDirectory.resolve("history.txt"), ScriptFormat.print(script));
            out.println("  script, logs and data: " + runDirectory);
        }
        if (verdict == Verdict.FAILED && shrinkTime.isPositive() && !report.timedOut()) {
            shrink(script, report.findings().getFirst(), runDirectory);
        }
        out.flush();
        return verdict;
    }

    void printSummary() {
        out.println("histories: " + verdicts + "; " + calls + " calls, " + lifeCycleSteps + " life-cycle steps");
        out.println("known differences: " + differenceCounts);
        out.flush();
    }

    int count(Verdict verdict) {
        return verdicts.getOrDefault(verdict, 0);
    }

    private static Verdict verdictOf(Report report) {
        if (!report.findings().isEmpty()) {
            return Verdict.FAILED;
        }
        return report.referenceFailure() == null ? Verdict.PASSED : Verdict.ETCD_BUG;
    }

    private static boolean failAtSameStep(Report first, Report second) {
        return !first.findings().isEmpty()
                && !second.findings().isEmpty()
                && first.findings().getFirst().step()
                        == second.findings().getFirst().step();
    }

    private void count(Verdict verdict, Report report) {
        verdicts.merge(verdict, 1, Integer::sum);
        report.knownDifferences()
                .forEach((difference, count) -> differenceCounts.merge(difference, count, Integer::sum));
        calls += report.calls();
        lifeCycleSteps += report.lifeCycleSteps();
    }

    private void print(Report report) {
        report.findings().forEach(entry -> out.print(entry.toString().indent(2)));
        Report.Entry referenceFailure = report.referenceFailure();
        if (referenceFailure != null) {
            out.print(("in the all-Go cluster, " + referenceFailure).indent(2));
        }
        out.flush();
    }

    private void shrink(Script script, Report.Entry failure, Path runDirectory) throws IOException {
        long start = System.nanoTime();
        int length = Math.min(failure.step() + 1, script.steps().size());
        Path trial = runDirectory.resolve("trial");
        Script shortest = Shrinker.shrink(
                script.withSteps(script.steps().subList(0, length)),
                candidate -> reproduces(candidate, failure.finding(), trial),
                () -> System.nanoTime() - start > shrinkTime.toNanos());
        Directories.delete(trial);
        Path file = Files.writeString(runDirectory.resolve("shrunk.txt"), ScriptFormat.print(shortest));
        out.println("  shrunk to " + shortest.steps().size() + " steps; replay with --script " + file);
        out.print(ScriptFormat.print(shortest).indent(4));
    }

    private boolean reproduces(Script script, Finding finding, Path runDirectory) {
        try {
            return replay(script, runDirectory).findings().stream()
                    .anyMatch(entry -> entry.finding().isSameFailure(finding));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Report replay(Script script, Path runDirectory) throws IOException {
        Directories.delete(runDirectory);
        return Replay.run(script, cetera, runDirectory);
    }
}
