package dev.cetera.lab.sim.runner;

import dev.cetera.lab.check.Transcript;
import dev.cetera.lab.check.Violation;
import dev.cetera.lab.cluster.Directories;
import dev.cetera.lab.sim.event.SimulationFailure;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// Saves the evidence of a failure: the violation, the replay command, the trace, the history, the smallest failing
/// history and all disks.
final class SimEvidence {
    static final String FAILURE_FILE = "complaint.txt";
    static final String TRACE_FILE = "trace.txt";
    static final String HISTORY_FILE = "history.txt";
    static final String SMALLEST_HISTORY_FILE = "smallest-history.txt";
    static final String DISKS_DIR = "disks";

    private SimEvidence() {}

    /// Deletes earlier evidence of the same seed, then writes the violation followed by everything else except the
    /// trace.
    ///
    /// @return the evidence directory, below `parent`
    static Path write(SimulationFailure failure, Path parent) throws IOException {
        var directory = parent.resolve("seed-" + failure.seed() + "-members-" + failure.members());
        Directories.delete(directory);
        Files.createDirectories(directory);
        var artifacts = failure.artifacts();
        var stackTrace = new StringWriter();
        failure.printStackTrace(new PrintWriter(stackTrace));
        Files.writeString(
                directory.resolve(FAILURE_FILE), stackTrace + "trace %016x%n".formatted(artifacts.traceHash()));
        Files.writeString(directory.resolve(HISTORY_FILE), Transcript.of(artifacts.history()));
        if (failure.getCause() instanceof Violation violation) {
            Files.writeString(directory.resolve(SMALLEST_HISTORY_FILE), Transcript.of(violation.history()));
        }
        for (var disk : artifacts.disks().entrySet()) {
            for (var file : disk.getValue().files().entrySet()) {
                var target = directory
                        .resolve(DISKS_DIR)
                        .resolve(disk.getKey())
                        .resolve(Path.of("/").relativize(file.getKey()).toString());
                Files.createDirectories(target.getParent());
                Files.write(target, file.getValue());
            }
        }
        return directory;
    }

    /// Reruns the seed to save its full trace, and appends to the violation file whether the failure was
    /// reproduced.
    ///
    /// @param directory the evidence directory
    static void replay(SimulationFailure failure, Path directory) throws IOException {
        boolean isReproduced;
        boolean isTraceComplete;
        // PrintWriter does not throw, so a full disk is not mistaken for a failure of the run.
        try (var trace =
                new PrintWriter(Files.newBufferedWriter(directory.resolve(TRACE_FILE), StandardCharsets.UTF_8))) {
            isReproduced = failure.isReproducible(trace::println);
            isTraceComplete = !trace.checkError();
        }
        Files.writeString(
                directory.resolve(FAILURE_FILE),
                isReproduced ? "a replay reproduced the failure\n" : "a REPLAY DID NOT REPRODUCE THE FAILURE\n",
                StandardOpenOption.APPEND);
        if (!isTraceComplete) {
            throw new IOException(TRACE_FILE + " is incomplete");
        }
    }
}
