package dev.cetera.lab.campaign;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The timestamped cluster events of one round, also written to a file next to the members' logs.
///
/// Guarded by its own monitor.
final class EventLog implements AutoCloseable {
    private final long beginNanos;
    private final PrintWriter file;
    private final Consumer<String> log;
    private final Map<String, Integer> faults = new TreeMap<>();
    private final Set<String> activeFaults = new HashSet<>();

    /// Opens the log. Timestamps are relative to `beginNanos`, a [System#nanoTime] value.
    EventLog(Path file, long beginNanos, Consumer<String> log) throws IOException {
        this.file = new PrintWriter(Files.newBufferedWriter(file, StandardCharsets.UTF_8));
        this.beginNanos = beginNanos;
        this.log = log;
    }

    /// Logs a timestamped event.
    synchronized void logEvent(String event) {
        String line = String.format(Locale.ROOT, "%8.2f s  %s", (System.nanoTime() - beginNanos) / 1e9, event);
        file.println(line);
        file.flush();
        log.accept(line);
    }

    synchronized void faultStarted(String fault) {
        faults.merge(fault, 1, Integer::sum);
        activeFaults.add(fault);
    }

    synchronized void faultEnded(String fault) {
        activeFaults.remove(fault);
    }

    /// Returns the names of the active faults.
    synchronized String activeFaults() {
        return String.join(" + ", activeFaults);
    }

    /// Returns how often each fault was injected, by name.
    synchronized Map<String, Integer> faults() {
        return Map.copyOf(faults);
    }

    @Override
    public synchronized void close() {
        file.close();
    }
}
