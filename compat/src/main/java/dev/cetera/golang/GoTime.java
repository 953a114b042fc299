package dev.cetera.golang;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;

/// Formats a time as Go's `encoding/json` does. Stateless.
public final class GoTime {
    private static final DateTimeFormatter RFC_3339_NANO = new DateTimeFormatterBuilder()
            .append(DateTimeFormatter.ISO_LOCAL_DATE)
            .appendPattern("'T'HH:mm:ss")
            .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
            .appendLiteral('Z')
            .toFormatter()
            .withZone(ZoneOffset.UTC);

    private GoTime() {}

    /// Returns RFC 3339 in UTC, without trailing zeros in the fraction of the second.
    public static String format(Instant time) {
        return RFC_3339_NANO.format(time);
    }
}
