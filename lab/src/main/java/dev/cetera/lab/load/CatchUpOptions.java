package dev.cetera.lab.load;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options of [CatchUp] that select its phases and set their sizes.
final class CatchUpOptions {
    enum Phase {
        /// A new learner catches up under writes.
        JOIN,
        /// That learner is stopped for a while, and catches up again. Includes [#JOIN].
        RETURN,
        /// The first server starts on the directory of the second.
        START,
        /// The same, but it is killed at an interval until it serves.
        KILLED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--phases",
            paramLabel = "PHASE",
            split = ",",
            defaultValue = "join,return,start,killed",
            description = "What to measure; return includes join, and start and killed need --against (default:"
                    + " ${DEFAULT-VALUE}).")
    private List<Phase> phases = List.of();

    @Option(
            names = "--heap",
            paramLabel = "SIZE",
            description = "Maximum heap of each Cetera member, such as 512m (default: the JVM's).")
    @Nullable
    String heap;

    @Option(
            names = "--filled",
            paramLabel = "DIR",
            description = "Keeps the filled store in this directory, or reuses the one that is there.")
    @Nullable
    Path filledDir;

    @Option(
            names = "--write-rate",
            paramLabel = "BYTES",
            description = "Bytes of values that clients write per second (default: ${DEFAULT-VALUE}).")
    int writeBytesPerSecond = 3_000_000;

    @Option(
            names = "--write-size",
            paramLabel = "BYTES",
            description = "Size of each value that they write (default: ${DEFAULT-VALUE}).")
    int writeSize = 3000;

    @Option(
            names = "--warm-up",
            paramLabel = "SECONDS",
            description = "Duration of the writes before the new member starts (default: ${DEFAULT-VALUE}).")
    double warmUpSeconds = 15;

    @Option(
            names = "--absence",
            paramLabel = "SECONDS",
            description = "How long the returning member is down (default: ${DEFAULT-VALUE}).")
    double absenceSeconds = 120;

    @Option(
            names = "--kill-every",
            paramLabel = "SECONDS",
            description = "Interval of the phase killed (default: ${DEFAULT-VALUE}).")
    double killIntervalSeconds = 20;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "Time after which a member counts as not catching up (default: ${DEFAULT-VALUE}).")
    double timeoutSeconds = 600;

    boolean has(Phase phase) {
        return phases.contains(phase);
    }
}
