package dev.cetera.logs;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// A destination of log lines. Confined to the "log" thread.
@FunctionalInterface
public interface LogOutput extends Closeable {
    /// A formatted record.
    ///
    /// @param priority the syslog priority
    /// @param text the text, including the trailing newline
    record Line(int priority, String text) {}

    /// Writes and flushes the lines. After a failure it is called again with the next lines.
    void write(List<Line> lines) throws IOException;

    @Override
    default void close() throws IOException {}

    /// Returns an output that writes each batch to a stream in a single call.
    static LogOutput of(OutputStream out) {
        return lines -> {
            var text = new StringBuilder();
            lines.forEach(line -> text.append(line.text()));
            out.write(text.toString().getBytes(StandardCharsets.UTF_8));
            out.flush();
        };
    }
}
