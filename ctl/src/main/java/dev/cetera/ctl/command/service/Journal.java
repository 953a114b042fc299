package dev.cetera.ctl.command.service;

import dev.cetera.ctl.systemd.Unit;
import dev.cetera.version.Product;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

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
    boolean showsMissingData() {
        return lines.stream().anyMatch(line -> line.contains(Product.BOOTSTRAP_REFUSAL));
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
