package dev.cetera.golang;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;

/// Formats and parses durations as Go's `time` package does: `1m30s`, `1.5s`, `20ms`, `0s`. Stateless.
public final class GoDuration {
    private static final long MICRO = 1_000;
    private static final long MILLI = 1_000 * MICRO;
    private static final long SECOND = 1_000 * MILLI;
    private static final Map<String, Long> NANOS_PER_UNIT = Map.of(
            "ns", 1L,
            "us", 1_000L,
            "\u00b5s", 1_000L,
            "\u03bcs", 1_000L,
            "ms", 1_000_000L,
            "s", 1_000_000_000L,
            "m", 60_000_000_000L,
            "h", 3_600_000_000_000L);

    private GoDuration() {}

    /// Formats a duration like Go's `Duration.String`.
    public static String format(Duration duration) {
        return format(duration.toNanos());
    }

    /// Formats nanoseconds like Go's `Duration.String`.
    public static String format(long nanos) {
        if (nanos < 0) {
            return nanos == Long.MIN_VALUE ? "-2562047h47m16.854775808s" : "-" + format(-nanos);
        }
        if (nanos == 0) {
            return "0s";
        }
        if (nanos < SECOND) {
            return nanos < MICRO
                    ? nanos + "ns"
                    : nanos < MILLI ? formatFraction(nanos, MICRO) + "µs" : formatFraction(nanos, MILLI) + "ms";
        }
        long minutes = nanos / SECOND / 60;
        var seconds = formatFraction(nanos - minutes * 60 * SECOND, SECOND) + "s";
        if (minutes == 0) {
            return seconds;
        }
        return minutes < 60 ? minutes + "m" + seconds : minutes / 60 + "h" + minutes % 60 + "m" + seconds;
    }

    /// Formats `nanos / unit` without trailing zeros.
    private static String formatFraction(long nanos, long unit) {
        long remainder = nanos % unit;
        if (remainder == 0) {
            return String.valueOf(nanos / unit);
        }
        var digits = String.valueOf(unit + remainder).substring(1).replaceFirst("0+$", "");
        return nanos / unit + "." + digits;
    }

    /// Parses a duration like Go's `time.ParseDuration`.
    public static Duration parse(String text) {
        return Duration.ofNanos(parseNanos(text));
    }

    /// Like [#parse], but returns nanoseconds. Accepts text such as `1h30m`, `10.5s`, `-1ms` or `0`.
    public static long parseNanos(String text) {
        int position = text.startsWith("-") || text.startsWith("+") ? 1 : 0;
        if (text.substring(position).equals("0")) {
            return 0;
        }
        if (position == text.length()) {
            throw new IllegalArgumentException("time: invalid duration " + GoStrconv.quote(text));
        }
        long total = 0;
        while (position < text.length()) {
            int numberEnd = skip(text, position, true);
            var number = text.substring(position, numberEnd);
            if (number.isEmpty() || number.equals(".") || number.indexOf('.') != number.lastIndexOf('.')) {
                throw new IllegalArgumentException("time: invalid duration " + GoStrconv.quote(text));
            }
            int unitEnd = skip(text, numberEnd, false);
            var unit = text.substring(numberEnd, unitEnd);
            if (unit.isEmpty()) {
                throw new IllegalArgumentException("time: missing unit in duration " + GoStrconv.quote(text));
            }
            var nanos = NANOS_PER_UNIT.get(unit);
            if (nanos == null) {
                throw new IllegalArgumentException(
                        "time: unknown unit " + GoStrconv.quote(unit) + " in duration " + GoStrconv.quote(text));
            }
            try {
                total = Math.addExact(total, multiply(number, nanos));
            } catch (ArithmeticException | NumberFormatException e) {
                throw new IllegalArgumentException("time: invalid duration " + GoStrconv.quote(text), e);
            }
            position = unitEnd;
        }
        return text.startsWith("-") ? -total : total;
    }

    /// Returns `number * nanos`, rounded down. Whole numbers avoid [BigDecimal], whose initialization would add 25
    /// ms to startup.
    private static long multiply(String number, long nanos) {
        if (!number.contains(".")) {
            return Math.multiplyExact(Long.parseLong(number), nanos);
        }
        return new BigDecimal(number)
                .multiply(BigDecimal.valueOf(nanos))
                .toBigInteger()
                .longValueExact();
    }

    private static int skip(String text, int from, boolean skipDigits) {
        int position = from;
        while (position < text.length()
                && (text.charAt(position) == '.' || isDigit(text.charAt(position))) == skipDigits) {
            position++;
        }
        return position;
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }
}
