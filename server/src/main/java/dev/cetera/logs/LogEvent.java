package dev.cetera.logs;

import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoJson;
import java.util.List;
import java.util.stream.Collectors;

/// The message and fields of a line in the structured format, where they differ from its text in etcd 3.3's format.
/// Immutable.
public final class LogEvent {
    /// The maximum length of a field, which keeps a line with several long fields close to the limit for a text line.
    private static final int MAX_FIELD_CHARS = 16 * 1024;

    private final String message;
    /// JSON members, each with a leading comma.
    private final String fields;

    private LogEvent(String message, String fields) {
        this.message = message;
        this.fields = fields;
    }

    public static LogEvent of(String message) {
        return new LogEvent(message, "");
    }

    public LogEvent with(String name, String value) {
        return withJson(name, StructuredFormat.quote(value, MAX_FIELD_CHARS));
    }

    public LogEvent with(String name, long value) {
        return withJson(name, Long.toString(value));
    }

    public LogEvent with(String name, boolean value) {
        return withJson(name, Boolean.toString(value));
    }

    /// Adds an array of the elements' texts.
    public LogEvent with(String name, List<?> values) {
        return withJson(
                name,
                values.stream()
                        .map(value -> StructuredFormat.quote(value.toString(), MAX_FIELD_CHARS))
                        .collect(Collectors.joining(",", "[", "]")));
    }

    /// Adds a member or cluster ID, in hexadecimal.
    public LogEvent withId(String name, long id) {
        return with(name, Long.toHexString(id));
    }

    public LogEvent withDuration(String name, long nanos) {
        return with(name, GoDuration.format(nanos));
    }

    private LogEvent withJson(String name, String json) {
        return new LogEvent(message, fields + "," + GoJson.quote(name) + ":" + json);
    }

    String message() {
        return message;
    }

    String fields() {
        return fields;
    }
}
