package dev.cetera.ctl.command.service;

import dev.cetera.ctl.doctor.DataDirectory;
import dev.cetera.ctl.systemd.Unit;
import dev.cetera.version.Product;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The last lines that a unit has logged, which tell why it has exited. Immutable.
record Journal(List<String> lines) {
    /// Covers a stack dump of Go, and several starts that were refused.
    private static final int MAX_LINES_OF_START = 500;

    /// Covers one refused start, but not a whole successful one.
    private static final int MAX_RECENT_LINES = 40;

    private static final int MAX_REASON_LINES = 8;

    /// The fatal errors of etcd and Cetera, in both log formats.
    private static final Pattern FATAL = Pattern.compile(" C \\| |\"level\":\"(fatal|panic)\"|^panic: "
            + "|flag provided but not defined|(error verifying|failed to verify) flags|" + Product.BOOTSTRAP_REFUSAL);

    private static final Pattern JVM_ERROR =
            Pattern.compile("^Error(: Could not create the Java Virtual Machine| occurred during initialization)");

    private static final int REPEATED_EXITS = 3;

    static Journal since(Instant start, Unit unit) throws InterruptedException {
        return new Journal(unit.journal(start, MAX_LINES_OF_START));
    }

    static Journal recent(Unit unit) throws InterruptedException {
        return new Journal(unit.journal(Instant.EPOCH, MAX_RECENT_LINES));
    }

    /// Returns whether Cetera has found no data where the unit expects it. etcd would create a cluster there.
    ///
    /// Without a known start, a refusal counts unless the directory has changed since, which shows that a later
    /// start has found it. A start that is cut short, or that logs nothing, leaves no such proof in the journal.
    ///
    /// @param started the time of the last start, or null
    static boolean showsMissingData(Unit unit, DataDirectory directory, @Nullable Instant started)
            throws InterruptedException {
        var lines =
                started != null ? since(started, unit).lines() : unit.journal(lastChange(directory), MAX_RECENT_LINES);
        return lines.stream().anyMatch(line -> line.contains(Product.BOOTSTRAP_REFUSAL));
    }

    private static Instant lastChange(DataDirectory directory) {
        var last = Instant.EPOCH;
        for (var parent : List.of(directory.snap(), directory.wal())) {
            try (var files = Files.walk(parent, 1, FileVisitOption.FOLLOW_LINKS)) {
                for (var file : files.toList()) {
                    var time = Files.getLastModifiedTime(file).toInstant();
                    last = time.isAfter(last) && time.isBefore(Instant.now()) ? time : last;
                }
            } catch (IOException | UncheckedIOException _) {
                // Then every recent refusal counts.
            }
        }
        return last;
    }

    /// Returns the fatal errors, or else the last lines.
    List<String> reason() {
        var fatal = IntStream.range(0, lines.size())
                .filter(i -> FATAL.matcher(lines.get(i)).find() || isNearJvmError(i))
                .mapToObj(lines::get)
                .distinct()
                .toList();
        var reason = fatal.isEmpty() ? lines : fatal;
        return reason.subList(Math.max(0, reason.size() - MAX_REASON_LINES), reason.size());
    }

    /// The JVM gives its reason in the line before or after its error.
    private boolean isNearJvmError(int index) {
        return lines.subList(Math.max(0, index - 1), Math.min(lines.size(), index + 2)).stream()
                .anyMatch(JVM_ERROR.asPredicate());
    }

    /// Returns whether the program keeps failing, which a wrapper script that restarts it hides from systemd.
    boolean showsRepeatedExits() {
        return lines.stream()
                        .filter(FATAL.asPredicate().or(JVM_ERROR.asPredicate()))
                        .count()
                >= REPEATED_EXITS;
    }
}
