package dev.cetera.logs;

import java.util.Locale;
import java.util.logging.Level;
import org.jspecify.annotations.Nullable;

/// Maps etcd's log levels to those of `java.util.logging`. A standard level without an exact match counts as the next
/// lower etcd level.
public enum LogLevel {
    CRITICAL(1100, 'C', 2),
    ERROR(Level.SEVERE.intValue(), 'E', 3),
    WARNING(Level.WARNING.intValue(), 'W', 4),
    NOTICE(850, 'N', 5),
    INFO(Level.INFO.intValue(), 'I', 6),
    DEBUG(Level.FINE.intValue(), 'D', 7),
    TRACE(Level.FINER.intValue(), 'T', 7);

    private static final class EtcdLevel extends Level {
        private static final long serialVersionUID = 1;

        EtcdLevel(String name, int value) {
            super(name, value);
        }
    }

    @SuppressWarnings("ImmutableEnumChecker") // Level has only final fields
    private final Level level;

    private final char letter;
    private final int priority;

    LogLevel(int value, char letter, int priority) {
        this.level = new EtcdLevel(name(), value);
        this.letter = letter;
        this.priority = priority;
    }

    Level level() {
        return level;
    }

    /// Returns the letter that identifies this level in the text format.
    char letter() {
        return letter;
    }

    /// Returns the syslog priority.
    public int priority() {
        return priority;
    }

    /// Returns the level for a numeric value, which is the same in `java.util.logging` and [System.Logger].
    static LogLevel of(int number) {
        for (var candidate : values()) {
            if (number >= candidate.level.intValue()) {
                return candidate;
            }
        }
        return TRACE;
    }

    /// Parses a case-insensitive name, first letter or number (0 is ERROR, 5 is TRACE). Returns null for anything else.
    public static @Nullable LogLevel parse(String text) {
        return switch (text.toUpperCase(Locale.ROOT)) {
            case "CRITICAL", "C" -> CRITICAL;
            case "ERROR", "0", "E" -> ERROR;
            case "WARNING", "1", "W" -> WARNING;
            case "NOTICE", "2", "N" -> NOTICE;
            case "INFO", "3", "I" -> INFO;
            case "DEBUG", "4", "D" -> DEBUG;
            case "TRACE", "5", "T" -> TRACE;
            default -> null;
        };
    }
}
