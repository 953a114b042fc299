package dev.cetera.lab.campaign;

import dev.cetera.lab.check.Transcript;
import dev.cetera.lab.check.Violation;
import dev.cetera.lab.history.History;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Writes the evidence of a violation next to the files that every round produces: the members' data directories and
/// logs, and the event log (`events.txt`).
///
/// - `broken.txt`: the violated guarantee and where it was detected;
/// - `history.txt`: all client requests and responses;
/// - `smallest.txt`: the reduced history that still shows the violation.
record FailureArtifacts(Path directory) {
    void save(Throwable failure, @Nullable History history) throws IOException {
        try (var out =
                new PrintWriter(Files.newBufferedWriter(directory.resolve("broken.txt"), StandardCharsets.UTF_8))) {
            failure.printStackTrace(out);
        }
        if (history != null) {
            save(history);
        }
        if (failure instanceof Violation violation) {
            Files.writeString(
                    directory.resolve("smallest.txt"),
                    violation.getMessage() + "\n" + Transcript.of(violation.history()));
        }
    }

    void save(History history) throws IOException {
        Files.writeString(directory.resolve("history.txt"), Transcript.of(history));
    }
}
