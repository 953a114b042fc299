package dev.cetera.logs;

import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.jspecify.annotations.Nullable;

/// A record that carries its structured form. Other handlers see only its text. Confined to the logging thread until it
/// is published, and unchanged afterwards.
final class EventRecord extends LogRecord {
    private static final long serialVersionUID = 1;

    final transient @Nullable LogEvent event;

    EventRecord(Level level, String text, @Nullable LogEvent event) {
        super(level, text);
        this.event = event;
    }
}
