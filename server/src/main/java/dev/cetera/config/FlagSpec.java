package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import java.util.List;

/// One flag of the server program. Immutable.
///
/// @param fallback the text of the default, as `--help` shows it
/// @param choices  for [Kind#CHOICE]
/// @param serving  whether this version can do what a value other than the default asks for
record FlagSpec(String name, Kind kind, String fallback, List<String> choices, Support serving, String help) {
    enum Kind {
        STRING,
        BOOL,
        UINT,
        INT64,
        DURATION,
        URLS,
        CHOICE,
        /// Known from old releases; takes anything and does nothing.
        RETIRED
    }

    enum Support {
        SERVED,
        /// Accepted with its default alone.
        REFUSED,
        /// The same as long as the member is new; later without effect, as in etcd.
        REFUSED_AT_FIRST
    }

    boolean isBoolean() {
        return kind == Kind.BOOL || kind == Kind.RETIRED;
    }

    /// Checks the type of a value.
    void check(String value) throws BadLiteral {
        switch (kind) {
            case STRING, RETIRED -> {}
            case BOOL -> FlagValues.bool(value);
            case UINT -> FlagValues.unsigned(value);
            case INT64 -> FlagValues.signed(value);
            case DURATION -> {
                try {
                    FlagValues.durationNanos(value);
                } catch (BadLiteral _) {
                    throw new BadLiteral("parse error"); // the flag package hides which part was wrong
                }
            }
            case URLS -> Url.list(value);
            case CHOICE -> {
                if (!choices.contains(value)) {
                    throw new BadLiteral("invalid value");
                }
            }
        }
    }

    /// Whether two values that passed [#check] mean the same.
    boolean same(String one, String other) {
        try {
            return switch (kind) {
                case STRING, CHOICE, RETIRED -> one.equals(other);
                case BOOL -> FlagValues.bool(one) == FlagValues.bool(other);
                case UINT -> FlagValues.unsigned(one) == FlagValues.unsigned(other);
                case INT64 -> FlagValues.signed(one) == FlagValues.signed(other);
                case DURATION -> FlagValues.durationNanos(one) == FlagValues.durationNanos(other);
                case URLS -> one.equals(other) || Url.list(one).equals(Url.list(other));
            };
        } catch (BadLiteral unchecked) {
            throw new IllegalStateException(unchecked);
        }
    }
}
