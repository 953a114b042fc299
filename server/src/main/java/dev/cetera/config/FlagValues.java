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

    static boolean parseBool(String text) throws BadLiteral {
        try {
            return GoStrconv.parseBool(text);
        } catch (IllegalArgumentException e) {
            throw flagError(e);
        }
    }

    static long parseUnsigned(String text) throws BadLiteral {
        try {
            return GoStrconv.parseUintLiteral(text);
        } catch (IllegalArgumentException e) {
            throw flagError(e);
        }
    }

    static long parseSigned(String text) throws BadLiteral {
        try {
            return GoStrconv.parseIntLiteral(text);
        } catch (IllegalArgumentException e) {
            throw flagError(e);
        }
    }

    static long parseDurationNanos(String text) throws BadLiteral {
        try {
            return GoDuration.parseNanos(text);
        } catch (IllegalArgumentException e) {
            throw new BadLiteral(String.valueOf(e.getMessage()));
        }
    }

    private static BadLiteral flagError(IllegalArgumentException e) {
        return new BadLiteral(e instanceof GoStrconv.RangeException ? "value out of range" : "parse error");
    }

    /// Parses a decimal integer with an optional sign. Returns empty for anything else.
    static OptionalLong parseDecimal(String text) {
        if (!text.matches("[+-]?[0-9]{1,19}")) {
            return OptionalLong.empty();
        }
        try {
            return OptionalLong.of(Long.parseLong(text));
        } catch (NumberFormatException e) {
            return OptionalLong.empty();
        }
    }

    /// Splits at commas. An empty text has no elements.
    static List<String> parseList(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(",", -1));
    }

    /// Splits at commas and returns the stripped, non-empty elements, sorted and without duplicates.
    static List<String> parseSet(String text) {
        return Arrays.stream(text.split(","))
                .map(String::strip)
                .filter(element -> !element.isEmpty())
                .distinct()
                .sorted()
                .toList();
    }
}
