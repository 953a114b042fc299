package dev.cetera.lab.fuzz;

import dev.cetera.lab.fuzz.Oracle.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.ToIntFunction;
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
        description = "Runs a coverage-guided fuzzer against every parser of external input and saves the inputs"
                + " that expose bugs.",
        mixinStandardHelpOptions = true)
public final class FuzzCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Option(names = "--target", description = "Fuzz only this target (default: all, in sequence).")
    private @Nullable String target;

    @Option(names = "--minutes", description = "Total minutes, divided among the targets (default: ${DEFAULT-VALUE}).")
    private double minutes = 10;

    @Option(names = "--seed", description = "Random seed (default: random).")
    private @Nullable Long seed;

    @Option(names = "--evidence", description = "Directory for failing inputs (default: ${DEFAULT-VALUE}).")
    private Path evidence = Path.of("fuzz-evidence");

    @Option(names = "--corpus", description = "Directory with one subdirectory of additional seed inputs per target.")
    private @Nullable Path corpus;

    @Option(names = "--replay", description = "Run --target once on this file and print the result.")
    private @Nullable Path replay;

    @Option(names = "--list", description = "List the targets.")
    private boolean list;

    @Override
    public Integer call() throws ReflectiveOperationException, IOException, InterruptedException {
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
        if (replay != null) {
            return replay(replay);
        }
        long first = seed != null ? seed : ThreadLocalRandom.current().nextLong(1L << 40);
        System.out.println("seed " + first);
        int bugs = 0;
        var names = target != null ? List.of(target) : Targets.names();
        for (var name : names) {
            var arguments = new ArrayList<>(List.of(
                    name,
                    Long.toString((long) (minutes * 60_000 / names.size())),
                    Long.toString(first),
                    evidence.toString()));
            if (corpus != null && Files.isDirectory(corpus.resolve(name))) {
                arguments.add(corpus.resolve(name).toString());
            }
            bugs += fuzz(arguments);
        }
        System.out.println(bugs == 0 ? "no bugs found" : bugs + " bugs found, see " + evidence);
        return bugs == 0 ? 0 : 1;
    }

    private ParameterException usageError(String message) {
        return new ParameterException(java.util.Objects.requireNonNull(spec).commandLine(), message);
    }

    /// Fuzzes one target in a new class loader, so that targets share no static state. Returns the number of bugs
    /// found.
    @SuppressWarnings("unchecked") // the class has another loader, but implements a JDK interface
    private static int fuzz(List<String> arguments) throws ReflectiveOperationException {
        var loader = new InstrumentedClasses(FuzzCommand.class.getClassLoader());
        var constructor = loader.loadClass(FuzzSession.class.getName()).getDeclaredConstructor();
        constructor.setAccessible(true);
        return ((ToIntFunction<List<String>>) constructor.newInstance()).applyAsInt(arguments);
    }

    private int replay(Path input) throws IOException, InterruptedException {
        var name = target;
        if (name == null) {
            throw usageError("--replay needs --target");
        }
        var verdict =
                judge(() -> Targets.named(name), Files.readAllBytes(input), Duration.ofMillis(FuzzSession.HANG_MILLIS));
        System.out.println(verdict);
        return verdict instanceof Verdict.Broken ? 1 : 0;
    }

    /// Runs a new target on its seeds and then on `input`. Uses a separate thread, because either step may hang.
    static Verdict judge(Targets.Factory target, byte[] input, Duration timeout) throws InterruptedException {
        var task = new FutureTask<Verdict>(() -> {
            var reader = target.make();
            var oracle = new Oracle();
            oracle.warmUp(reader);
            return oracle.judge(reader, input);
        });
        var thread = Thread.ofPlatform().daemon().start(task);
        if (!thread.join(timeout)) {
            return new Verdict.Broken(Finding.hang(thread));
        }
        return task.state() == Future.State.SUCCESS
                ? task.resultNow()
                : new Verdict.Broken(Finding.thrown(task.exceptionNow()));
    }
}
