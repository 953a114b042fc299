package dev.cetera.lab.compare;

import dev.cetera.lab.recipes.Job;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The options of [RecipesSuite]. Not thread-safe.
final class RecipesOptions {
    @Option(
            names = "--jobs",
            paramLabel = "JOB",
            split = ",",
            description = "For recipes: any of ${COMPLETION-CANDIDATES} (default: all).")
    private List<Job> jobs = new ArrayList<>();

    @Option(
            names = "--compile",
            paramLabel = "WRITES",
            description = "For recipes: each side first makes this many writes, and takes a fifth as many locks. Give a"
                    + " million for compiled code (default: ${DEFAULT-VALUE}).")
    long compileWrites = 0;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            description = "For recipes: the load before a job's first round. Later rounds get a tenth (default:"
                    + " ${DEFAULT-VALUE}).")
    double warmUpSeconds = 60;

    @Option(
            names = "--seconds",
            description = "For recipes: the measured time of a job, all rounds together (default: ${DEFAULT-VALUE}).")
    double seconds = 30;

    @Option(
            names = "--client-classes",
            paramLabel = "CLASSPATH",
            description = "For recipes: another build of Cetera's client, such as 'ARCHIVE/lib/jars/*' (default: the"
                    + " checkout's).")
    @Nullable
    String clientClasses;

    List<Job> jobs() {
        return jobs.isEmpty() ? List.of(Job.values()) : jobs.stream().distinct().toList();
    }

    void validate(CommandLine commandLine) {
        if (compileWrites < 0) {
            throw new ParameterException(commandLine, "--compile " + compileWrites + ": expected at least 0");
        }
        if (!(warmUpSeconds >= 0)) {
            throw new ParameterException(commandLine, "--warmup " + warmUpSeconds + ": expected at least 0");
        }
        if (!(seconds > 0)) {
            throw new ParameterException(commandLine, "--seconds " + seconds + ": expected more than 0");
        }
        if (clientClasses != null) {
            // The JVM would skip a missing entry, and the checkout's client would be measured instead.
            for (var entry : clientClasses.split(File.pathSeparator, -1)) {
                if (!Files.exists(Path.of(entry.replaceFirst("\\*$", "")))) {
                    throw new ParameterException(commandLine, "--client-classes " + entry + ": no such file");
                }
            }
        }
    }
}
