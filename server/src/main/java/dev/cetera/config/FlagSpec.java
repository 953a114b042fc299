package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/// One flag of the server program. Immutable.
///
/// @param defaultValue the default value, as `--help` shows it
/// @param choices the allowed values of a [Kind#CHOICE] flag
/// @param support whether this version supports values other than the default
record FlagSpec(String name, Kind kind, String defaultValue, List<String> choices, Support support, String help) {
    static final String VARIABLE_PREFIX = "ETCD_";

    private static final Pattern UNIT = Pattern.compile("\\bin (bytes|MiB|milliseconds|seconds|years)\\b");

    enum Kind {
        STRING,
        BOOL,
        UINT,
        INT64,
        DURATION,
        URLS,
        CHOICE,
        /// Comma-separated strings; a sequence in a configuration file.
        LIST,
        /// Comma-separated `Gate=bool` pairs. Repeated arguments accumulate.
        GATES,
        /// A flag of old etcd releases. It accepts any value and has no effect.
        RETIRED
    }

    enum Support {
        /// Accepted, and stored in the [Settings].
        SETTING,
        /// Accepted without effect, with a warning. Never for a flag that protects security or durability.
        IGNORED,
        /// An old name of another flag; see [OldNames].
        RENAMED,
        /// Only the default is accepted.
        UNSUPPORTED
    }

    static FlagSpec flag(String name, Kind kind, String defaultValue, Support support, String help) {
        return new FlagSpec(name, kind, defaultValue, List.of(), support, help);
    }

    boolean isSupported() {
        return support != Support.UNSUPPORTED;
    }

    boolean isBoolean() {
        return kind == Kind.BOOL || kind == Kind.RETIRED;
    }

    /// Returns the environment variable that sets this flag.
    String environmentVariable() {
        return VARIABLE_PREFIX + name.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    /// Parses a value into a `String`, `Boolean`, `Long`, `Duration`, list or map of gates, depending on the kind.
    Object parse(String value) throws BadLiteral {
        return switch (kind) {
            case STRING, RETIRED -> value;
            case BOOL -> Boolean.valueOf(FlagValues.parseBool(value));
            case UINT, INT64 -> parseNumber(value);
            case DURATION -> {
                try {
                    yield Duration.ofNanos(FlagValues.parseDurationNanos(value));
                } catch (BadLiteral _) {
                    throw new BadLiteral("parse error"); // Go's flag package does not report the details
                }
            }
            case URLS -> value.isEmpty() && defaultValue.isEmpty() ? List.of() : Url.parseList(value);
            case LIST -> FlagValues.parseList(value);
            case GATES -> FeatureGate.parse(value);
            case CHOICE -> {
                if (!choices.contains(value)) {
                    throw new BadLiteral("invalid value, expected one of: " + String.join(", ", choices));
                }
                yield value;
            }
        };
    }

    private Long parseNumber(String value) throws BadLiteral {
        try {
            return kind == Kind.UINT ? FlagValues.parseUnsigned(value) : FlagValues.parseSigned(value);
        } catch (BadLiteral e) {
            throw new BadLiteral(e.getMessage() + unitHint());
        }
    }

    /// Returns what to add to Go's error for an invalid size or time; empty for other numbers. No unit is accepted,
    /// because etcd would refuse it after a rollback.
    String unitHint() {
        var unit = UNIT.matcher(name.endsWith("-bytes") ? "in bytes" : name.endsWith("-megabytes") ? "in MiB" : help);
        return unit.find() ? "; expected a whole number of " + unit.group(1) + ", without a unit or an exponent" : "";
    }

    /// Returns whether two valid values are equal after parsing.
    boolean isSameValue(String first, String second) {
        try {
            // A configuration file can set a choice that only a later check rejects.
            return first.equals(second) || (kind != Kind.CHOICE && parse(first).equals(parse(second)));
        } catch (BadLiteral e) {
            throw new IllegalStateException(e);
        }
    }
}
