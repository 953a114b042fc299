package dev.cetera.logs;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.function.Function;
import java.util.logging.Formatter;
import java.util.logging.LogRecord;
import java.util.stream.Collectors;

/// Formats a record as `2026-11-22 09:30:01.000042 I | etcdserver: message`, in local time. Every line of a multi-line
/// message or stack trace gets the prefix. Overlong text is truncated.
///
/// The systemd journal adds its own timestamps and reads the level from the start of the line, so its format is
/// `<6>etcdserver: message`. Immutable.
final class LineFormat extends Formatter {
    /// The maximum formatted size of a record. It includes the prefixes, because each newline in untrusted text
    /// expands to a whole prefix.
    private static final int MAX_CHARS = 64 * 1024;

    private final Function<LogRecord, String> linePrefix;
    private final boolean journal;

    private LineFormat(boolean journal, Function<LogRecord, String> linePrefix) {
        this.journal = journal;
        this.linePrefix = linePrefix;
    }

    static LineFormat withTimestamps(ZoneId zone) {
        var timeFormat =
                DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSS").withZone(zone);
        return new LineFormat(
                /* journal= */ false,
                record -> timeFormat.format(record.getInstant()) + " "
                        + LogLevel.of(record.getLevel().intValue()).letter() + " | ");
    }

    static LineFormat forJournal() {
        return new LineFormat(
                /* journal= */ true,
                record -> "<" + LogLevel.of(record.getLevel().intValue()).priority() + ">");
    }

    /// Prefixes each line of a structured record with its priority if the journal reads it. The journal removes the
    /// prefix, so the stored message is still JSON.
    String withPriority(int priority, String lines) {
        return journal
                ? lines.lines().map(line -> "<" + priority + ">" + line + "\n").collect(Collectors.joining())
                : lines;
    }

    @Override
    public String format(LogRecord record) {
        var prefix = linePrefix.apply(record) + record.getLoggerName() + ": ";
        var text = record.getParameters() == null && record.getResourceBundle() == null
                ? String.valueOf(record.getMessage())
                : formatMessage(record);
        var thrown = record.getThrown();
        if (thrown != null) {
            var trace = new StringWriter();
            thrown.printStackTrace(new PrintWriter(trace));
            text += "\n" + trace;
        }
        if (text.indexOf('\n') < 0 && text.length() <= MAX_CHARS) {
            return prefix + text + "\n";
        }
        var out = new StringBuilder();
        var lines = text.lines().iterator();
        while (lines.hasNext() && out.length() <= MAX_CHARS) {
            out.append(prefix).append(lines.next()).append('\n');
        }
        if (out.length() > MAX_CHARS) {
            out.setLength(MAX_CHARS);
            out.append("... (truncated, the full text has ")
                    .append(text.length())
                    .append(" characters)\n");
        }
        return out.toString();
    }
}
