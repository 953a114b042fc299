package dev.cetera.config;

import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoStrconv;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/// Parses flag values by the rules and with the error texts of Go's `flag` package. Stateless.
final class FlagValues {
    private FlagValues() {}

    /// An invalid value. The message is Go's.
    static final class BadLiteral extends Exception {
        private static final long serialVersionUID = 1;

        BadLiteral(String message) {
            super(message);
        }
    }

    static boolean bool(String text) throws BadLiteral {
        try {
            return GoStrconv.parseBool(text);
        } catch (IllegalArgumentException invalid) {
            throw flagError(invalid);
        }
    }

    static long unsigned(String text) throws BadLiteral {
        try {
            return GoStrconv.parseUintLiteral(text);
        } catch (IllegalArgumentException invalid) {
            throw flagError(invalid);
        }
    }

    static long signed(String text) throws BadLiteral {
        try {
            return GoStrconv.parseIntLiteral(text);
        } catch (IllegalArgumentException invalid) {
            throw flagError(invalid);
        }
    }

    static long durationNanos(String text) throws BadLiteral {
        try {
            return GoDuration.parseNanos(text);
        } catch (IllegalArgumentException invalid) {
            throw new BadLiteral(String.valueOf(invalid.getMessage()));
        }
    }

    private static BadLiteral flagError(IllegalArgumentException invalid) {
        return new BadLiteral(invalid instanceof GoStrconv.RangeException ? "value out of range" : "parse error");
    }

    /// Parses a decimal integer with an optional sign. Returns empty for anything else.
    static OptionalLong decimal(String text) {
        if (!text.matches("[+-]?[0-9]{1,19}")) {
            return OptionalLong.empty();
        }
        try {
            return OptionalLong.of(Long.parseLong(text));
        } catch (NumberFormatException tooBig) {
            return OptionalLong.empty();
        }
    }

    /// Splits at commas. An empty text has no elements.
    static List<String> list(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(",", -1));
    }

    /// Splits at commas and returns the stripped, non-empty elements, sorted and without duplicates.
    static List<String> set(String text) {
        return Arrays.stream(text.split(","))
                .map(String::strip)
                .filter(word -> !word.isEmpty())
                .distinct()
                .sorted()
                .toList();
    }
}
