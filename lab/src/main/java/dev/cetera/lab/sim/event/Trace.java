package dev.cetera.lab.sim.event;

import java.util.ArrayDeque;
import java.util.stream.Collectors;

/// The event trace of a run. Its tail is shown on failure, and its hash shows whether two runs were identical. Confined
/// to the simulation thread.
public final class Trace {
    /// Receives each line as it is added.
    @FunctionalInterface
    public interface Reader {
        Reader NONE = _ -> {};

        /// Receives one line.
        ///
        /// @param line the line, formatted lazily by its `toString`
        void read(Object line);
    }

    private static final int MAX_LINES = 4_000;

    private record Line(long nanos, Object[] parts) {
        @Override
        public String toString() {
            var text = new StringBuilder(String.format("%12.6f", nanos / 1e9));
            for (var part : parts) {
                text.append(' ').append(part);
            }
            return text.toString();
        }
    }

    private final EventQueue eventQueue;
    private final Reader reader;
    private final ArrayDeque<Line> lines = new ArrayDeque<>();
    private long hash;

    public Trace(EventQueue eventQueue, Reader reader) {
        this.eventQueue = eventQueue;
        this.reader = reader;
    }

    /// Adds a line.
    ///
    /// @param parts immutable values with the same text and hash in every run; they are formatted only when shown
    public void add(Object... parts) {
        if (lines.size() == MAX_LINES) {
            lines.remove();
        }
        var line = new Line(eventQueue.now(), parts);
        lines.add(line);
        reader.read(line);
        addToHash(parts);
    }

    /// Adds an event to the hash only, because its lines would drown out the rest.
    public void addToHash(Object... parts) {
        mixIntoHash(eventQueue.now());
        for (var part : parts) {
            mixIntoHash(part.hashCode());
        }
    }

    private void mixIntoHash(long number) {
        hash = (hash ^ number) * 0x100000001b3L;
        hash ^= hash >>> 29;
    }

    public long hash() {
        return hash;
    }

    /// Returns the most recent lines, oldest first.
    public String tail(int count) {
        return lines.stream()
                .skip(Math.max(0, lines.size() - count))
                .map(line -> line + "\n")
                .collect(Collectors.joining());
    }
}
