package dev.cetera.lab.sim;

import dev.cetera.lab.check.Transcript;
import dev.cetera.lab.check.Violation;
import dev.cetera.lab.cluster.Directories;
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
    static final String COMPLAINT = "complaint.txt";
    static final String TRACE = "trace.txt";
    static final String HISTORY = "history.txt";
    static final String SMALLEST = "smallest-history.txt";
    static final String DISKS = "disks";

    private SimEvidence() {}

    /// Deletes earlier evidence of the same seed, then writes the violation followed by everything else except the
    /// trace.
    ///
    /// @return the evidence directory, below `parent`
    static Path write(SimulationFailure failure, Path parent) throws IOException {
        var directory = parent.resolve("seed-" + failure.seed() + "-members-" + failure.members());
        Directories.delete(directory);
        Files.createDirectories(directory);
        var artifacts = failure.remains();
        var complaint = new StringWriter();
        failure.printStackTrace(new PrintWriter(complaint));
        Files.writeString(directory.resolve(COMPLAINT), complaint + "trace %016x%n".formatted(artifacts.traceHash()));
        Files.writeString(directory.resolve(HISTORY), Transcript.of(artifacts.history()));
        if (failure.getCause() instanceof Violation violation) {
            Files.writeString(directory.resolve(SMALLEST), Transcript.of(violation.history()));
        }
        for (var disk : artifacts.disks().entrySet()) {
            for (var file : disk.getValue().files().entrySet()) {
                var target = directory
                        .resolve(DISKS)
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
        boolean same;
        boolean whole;
        // PrintWriter does not throw, so a full disk is not mistaken for a failure of the run.
        try (var trace = new PrintWriter(Files.newBufferedWriter(directory.resolve(TRACE), StandardCharsets.UTF_8))) {
            same = failure.recurs(trace::println);
            whole = !trace.checkError();
        }
        Files.writeString(
                directory.resolve(COMPLAINT),
                same ? "a replay reproduced the failure\n" : "a REPLAY DID NOT REPRODUCE THE FAILURE\n",
                StandardOpenOption.APPEND);
        if (!whole) {
            throw new IOException(TRACE + " is incomplete");
        }
    }
}
