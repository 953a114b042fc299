package dev.cetera.rpc;

import io.grpc.Metadata;
import java.util.concurrent.TimeUnit;

/// The format of the header `grpc-timeout`: up to eight digits and a unit.
public final class GrpcTimeout implements Metadata.AsciiMarshaller<Long> {
    /// Marks a timeout that cannot be parsed.
    public static final long INVALID = -1;

    private static final int MAX_DIGITS = 8;
    private static final long MAX_NUMBER = 99_999_999;

    /// Units of which each is a thousand times the one before.
    private static final String DECIMAL_UNITS = "numS";

    GrpcTimeout() {}

    /// Returns the timeout in nanoseconds, or [#INVALID].
    public static long parse(CharSequence text) {
        int digits = text.length() - 1;
        if (digits < 1 || digits > MAX_DIGITS) {
            return INVALID;
        }
        long number = 0;
        for (int i = 0; i < digits; i++) {
            int digit = text.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return INVALID;
            }
            number = number * 10 + digit;
        }
        return switch (text.charAt(digits)) {
            case 'n' -> number;
            case 'u' -> TimeUnit.MICROSECONDS.toNanos(number);
            case 'm' -> TimeUnit.MILLISECONDS.toNanos(number);
            case 'S' -> TimeUnit.SECONDS.toNanos(number);
            case 'M' -> TimeUnit.MINUTES.toNanos(number);
            case 'H' -> TimeUnit.HOURS.toNanos(number);
            default -> INVALID;
        };
    }

    @Override
    public Long parseAsciiString(String text) {
        return parse(text);
    }

    @Override
    public String toAsciiString(Long nanos) {
        long number = nanos;
        int unit = 0;
        while (number > MAX_NUMBER && unit < DECIMAL_UNITS.length() - 1) {
            number /= 1000;
            unit++;
        }
        return Long.toString(Math.min(number, MAX_NUMBER)) + DECIMAL_UNITS.charAt(unit);
    }
}
