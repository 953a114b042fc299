package dev.cetera.ctl.line;

import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoStrconv;
import java.time.Duration;

/// A command-line flag. Immutable.
///
/// @param shorthand a single letter, or empty
/// @param defaultValue the default value, in command-line syntax
/// @param acceptsDays whether a duration may be written as `365d`, which etcdctl's flags refuse
public record Flag(String name, String shorthand, Kind kind, String defaultValue, String usage, boolean acceptsDays) {
    private Flag(String name, String shorthand, Kind kind, String defaultValue, String usage) {
        this(name, shorthand, kind, defaultValue, usage, false);
    }

    /// The type of a flag's value.
    public enum Kind {
        BOOL,
        INT,
        TEXT,
        LIST,
        DURATION
    }

    public static Flag bool(String name, boolean defaultValue, String usage) {
        return new Flag(name, "", Kind.BOOL, String.valueOf(defaultValue), usage);
    }

    public static Flag number(String name, long defaultValue, String usage) {
        return new Flag(name, "", Kind.INT, String.valueOf(defaultValue), usage);
    }

    public static Flag text(String name, String defaultValue, String usage) {
        return new Flag(name, "", Kind.TEXT, defaultValue, usage);
    }

    public static Flag list(String name, String defaultValue, String usage) {
        return new Flag(name, "", Kind.LIST, defaultValue, usage);
    }

    public static Flag duration(String name, String defaultValue, String usage) {
        return new Flag(name, "", Kind.DURATION, defaultValue, usage);
    }

    public Flag withShorthand(String letter) {
        return new Flag(name, letter, kind, defaultValue, usage, acceptsDays);
    }

    public Flag withDays() {
        return new Flag(name, shorthand, kind, defaultValue, usage, true);
    }

    Duration parseDuration(String value) {
        return acceptsDays && value.matches("\\d{1,5}d")
                ? Duration.ofDays(Long.parseLong(value.replace("d", "")))
                : GoDuration.parse(value);
    }

    /// Validates a value.
    ///
    /// @throws IllegalArgumentException with Go's message, if `value` is invalid for this flag's type
    void check(String value) {
        switch (kind) {
            case BOOL -> GoStrconv.parseBool(value);
            case INT -> checkNumber(value);
            case DURATION -> parseDuration(value);
            case TEXT, LIST -> {}
        }
    }

    private void checkNumber(String value) {
        try {
            var _ = GoStrconv.parseInt(value, 0);
        } catch (IllegalArgumentException e) {
            if (name.endsWith("-bytes") || usage.startsWith("bytes ")) {
                throw new IllegalArgumentException(e.getMessage() + "; expected a whole number of bytes", e);
            }
            throw e;
        }
    }

    /// Returns the flag and its default, as shown in help.
    String synopsis() {
        var value = switch (kind) {
            case TEXT -> GoStrconv.quote(defaultValue);
            case LIST -> "[" + defaultValue + "]";
            default -> defaultValue;
        };
        var head = shorthand.isEmpty() ? "      --" : "  -" + shorthand + ", --";
        return head + name + (kind == Kind.BOOL ? "[=" + value + "]" : "=" + value);
    }

    /// Returns the name of the flag's environment variable.
    public String environmentVariable(String prefix) {
        return prefix + name.toUpperCase(java.util.Locale.ROOT).replace('-', '_');
    }
}
