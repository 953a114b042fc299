package dev.cetera.lab.fuzz;

import dev.cetera.lab.fuzz.Oracle.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// The `bin/lab fuzz` command.
@Command(
        name = "fuzz",
        description = "Runs Jazzer against every parser of external input and saves the inputs that expose bugs.",
        mixinStandardHelpOptions = true)
public final class FuzzCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Option(names = "--target", description = "Fuzz only this target (default: all).")
    private @Nullable String target;

    @Option(names = "--minutes", description = "Total minutes, divided among the targets (default: ${DEFAULT-VALUE}).")
    private double minutes = 10;

    @Option(names = "--jobs", description = "Targets to fuzz at the same time (default: ${DEFAULT-VALUE}).")
    private int jobs = 1;

    @Option(names = "--seed", description = "Random seed (default: random).")
    private int seed = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);

    @Option(names = "--evidence", description = "Directory for findings and logs (default: ${DEFAULT-VALUE}).")
    private Path evidenceDir = Path.of("fuzz-evidence");

    @Option(names = "--corpus", description = "Directory with one subdirectory of additional seed inputs per target.")
    private @Nullable Path corpus;

    @Option(names = "--replay", description = "Run --target once on this file and print the result.")
    private @Nullable Path replay;

    @Option(names = "--list", description = "List the targets.")
    private boolean list;

    @Override
    public Integer call() throws IOException, InterruptedException {
        // Parsers may log every input that they reject.
        Logger.getLogger("").setLevel(Level.OFF);
        if (list) {
            Targets.names().forEach(System.out::println);
            return 0;
        }
        if (target != null && !Targets.names().contains(target)) {
            throw usageError("--target=" + target + " is none of " + Targets.names());
        }
        if (!(minutes > 0)) {
            throw usageError("--minutes=" + minutes + " is not positive");
        }
        if (jobs < 1) {
            throw usageError("--jobs=" + jobs + " is not positive");
        }
        if (seed < 1) {
            throw usageError("--seed=" + seed + " is not positive");
        }
        if (corpus != null && !Files.isDirectory(corpus)) {
            throw usageError("--corpus=" + corpus + " is not a directory");
        }
        if (replay != null) {
            return replay(replay);
        }
        System.out.println("seed " + seed);
        int findings = fuzz(target != null ? List.of(target) : Targets.names());
        System.out.println(findings == 0 ? "no findings" : findings + " findings, see " + evidenceDir);
        return findings == 0 ? 0 : 1;
    }

    /// Fuzzes the targets and returns the number of findings. A target that cannot run does not stop the
    /// others.
    private int fuzz(List<String> names) throws IOException, InterruptedException {
        var timePerTarget = Duration.ofMillis((long) (minutes * 60_000 / Math.ceilDiv(names.size(), jobs)));
        var tasks = names.stream()
                .<Callable<Integer>>map(name -> () -> fuzz(name, timePerTarget))
                .toList();
        int findings = 0;
        try (var pool = Executors.newFixedThreadPool(jobs)) {
            for (var task : pool.invokeAll(tasks)) {
                findings += task.get();
            }
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        }
        return findings;
    }

    private int fuzz(String name, Duration time) throws IOException, InterruptedException {
        var extraCorpus = corpus != null && Files.isDirectory(corpus.resolve(name)) ? corpus.resolve(name) : null;
        var run = new JazzerRun(Targets.named(name), Harness.class, evidenceDir.resolve(name), extraCorpus);
        var result = run.run(time, seed);
        var report = new StringBuilder(name + ": " + result.summary());
        for (var file : result.findings()) {
            var details = Path.of(file + ".txt");
            report.append("\n  BUG, see ").append(Files.exists(details) ? details : run.log());
            report.append("\n    replay: bin/lab fuzz --target " + name + " --replay " + file);
        }
        System.out.println(report);
        return result.findings().size();
    }

    private ParameterException usageError(String message) {
        return new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
    }

    private int replay(Path input) throws IOException, InterruptedException {
        var name = target;
        if (name == null) {
            throw usageError("--replay needs --target");
        }
        var verdict = evaluate(() -> Targets.named(name), Files.readAllBytes(input), JazzerRun.HANG_TIMEOUT);
        System.out.println(verdict);
        return verdict instanceof Verdict.Failed ? 1 : 0;
    }

    /// Runs a new target on its seeds and then on `input`. Uses a separate thread, because either step may hang.
    static Verdict evaluate(Targets.Factory factory, byte[] input, Duration timeout) throws InterruptedException {
        var task = new FutureTask<Verdict>(() -> {
            var target = factory.create();
            Oracle.warmUp(target);
            var verdicts = Recipes.expand(target, input).stream()
                    .map(expanded -> Oracle.evaluate(target, expanded))
                    .toList();
            return verdicts.stream()
                    .filter(Verdict.Failed.class::isInstance)
                    .findFirst()
                    .orElse(verdicts.getFirst());
        });
        var thread = Thread.ofPlatform().daemon().start(task);
        if (!thread.join(timeout)) {
            return new Verdict.Failed(Finding.hang(thread));
        }
        return task.state() == Future.State.SUCCESS
                ? task.resultNow()
                : new Verdict.Failed(Finding.ofThrowable(task.exceptionNow()));
    }
}
