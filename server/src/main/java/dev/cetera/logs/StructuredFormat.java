package dev.cetera.logs;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import java.util.stream.Collectors;

/// Formats a record as zap does in etcd 3.4 and later: as a JSON object, or as tab-separated columns for the console.
/// A record is always one line. Immutable.
final class StructuredFormat {
    private static final int MAX_CHARS = 32 * 1024;
    /// The only logger whose name etcd includes in its output.
    private static final String RAFT = "raft";
    private static final List<String> LOGGING_CLASSES = List.of(Log.class.getName(), LineWriter.class.getName());
    private static final List<String> JDK_PACKAGES = List.of("java.", "jdk.", "sun.");

    private final DateTimeFormatter timeFormat;

    StructuredFormat(ZoneId zone) {
        this.timeFormat = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSXX", Locale.ROOT)
                .withZone(zone);
    }

    /// Formats a JSON line.
    ///
    /// @param origin a throwable created at the logging call site
    String json(LogRecord record, Throwable origin) {
        var event = event(record);
        return "{\"level\":\"" + level(record) + "\",\"ts\":\"" + timeFormat.format(record.getInstant()) + '"'
                + (RAFT.equals(record.getLoggerName()) ? ",\"logger\":\"raft\"" : "")
                + ",\"caller\":" + quote(caller(origin), MAX_CHARS)
                + ",\"msg\":" + quote(event.message(), MAX_CHARS)
                + event.fields() + stackTrace(record, origin) + "}\n";
    }

    String console(LogRecord record, Throwable origin) {
        var event = event(record);
        var fields = event.fields() + stackTrace(record, origin);
        return timeFormat.format(record.getInstant())
                + '\t'
                + level(record)
                + '\t'
                + (RAFT.equals(record.getLoggerName()) ? "raft\t" : "")
                + caller(origin)
                + '\t'
                + truncate(event.message(), MAX_CHARS).replaceAll("\\p{Cc}", " ")
                + (fields.isEmpty() ? "" : "\t{" + fields.substring(1) + "}")
                + '\n';
    }

    private static LogEvent event(LogRecord record) {
        var event = record instanceof EventRecord eventRecord ? eventRecord.event : null;
        return event != null ? event : LogEvent.of(String.valueOf(new SimpleFormatter().formatMessage(record)));
    }

    private static String level(LogRecord record) {
        return switch (LogLevel.of(record.getLevel().intValue())) {
            case CRITICAL -> "fatal";
            case ERROR -> "error";
            case WARNING -> "warn";
            case NOTICE, INFO -> "info";
            case DEBUG, TRACE -> "debug";
        };
    }

    private static List<StackTraceElement> frames(Throwable origin) {
        return List.of(origin.getStackTrace()).stream()
                .dropWhile(frame -> LOGGING_CLASSES.contains(frame.getClassName())
                        || JDK_PACKAGES.stream().anyMatch(frame.getClassName()::startsWith))
                .toList();
    }

    /// Returns `package/File.java:LINE`.
    private static String caller(Throwable origin) {
        var frames = frames(origin);
        if (frames.isEmpty()) {
            return "undefined";
        }
        var frame = frames.getFirst();
        var names = frame.getClassName().split("\\.", -1);
        return (names.length < 2 ? "" : names[names.length - 2] + "/") + frame.getFileName() + ":"
                + frame.getLineNumber();
    }

    /// Returns the `stacktrace` field: the record's exception or, at error level and above, the caller's stack.
    /// Otherwise empty.
    private static String stackTrace(LogRecord record, Throwable origin) {
        var thrown = record.getThrown();
        var trace = new StringWriter();
        if (thrown != null) {
            thrown.printStackTrace(new PrintWriter(trace));
        } else if (record.getLevel().intValue() >= LogLevel.ERROR.level().intValue()) {
            trace.write(frames(origin).stream().map(String::valueOf).collect(Collectors.joining("\n")));
        } else {
            return "";
        }
        return ",\"stacktrace\":" + quote(trace.toString(), MAX_CHARS);
    }

    private static String truncate(String text, int maxChars) {
        return text.length() <= maxChars
                ? text
                : text.substring(0, maxChars) + "... (truncated, the full text has " + text.length() + " characters)";
    }

    /// Quotes a string as zap does. Unlike Go's JSON encoder, it does not escape `<`, `>` and `&`, so they remain
    /// searchable.
    static String quote(String text, int maxChars) {
        var truncated = truncate(text, maxChars);
        var out = new StringBuilder("\"");
        for (int i = 0; i < truncated.length(); i++) {
            char c = truncated.charAt(i);
            switch (c) {
                case '"', '\\' -> out.append('\\').append(c);
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                default -> {
                    if (c < ' ') {
                        out.append("\\u00").append(HexFormat.of().toHexDigits((byte) c));
                    } else {
                        out.append(c);
                    }
                }
            }
        }
        return out.append('"').toString();
    }
}
