package dev.cetera.ctl.backup.archive;

import dev.cetera.ctl.backup.store.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// The name of a log object: its sequence number, and where the log ended before it. The name follows from the previous
/// object alone, so two recorders compete for the same one. A listing gives the extent of every object but the last.
record LogName(long sequence, int chain, long revision) {
    static final String PREFIX = "log-";

    private static final Pattern PATTERN = Pattern.compile("log-(\\d{12})-(\\d{8})-([0-3]\\d{18})\\.seg");

    static Optional<LogName> parse(String name) {
        var matcher = PATTERN.matcher(name);
        return matcher.matches()
                ? Optional.of(new LogName(
                        Long.parseLong(matcher.group(1)),
                        Integer.parseInt(matcher.group(2)),
                        Long.parseLong(matcher.group(3))))
                : Optional.empty();
    }

    /// Lists the log objects from a sequence number on.
    static List<LogName> list(ObjectStore store, long firstSequence) throws IOException {
        return store.list(PREFIX, String.format(Locale.ROOT, "log-%012d", firstSequence)).stream()
                .flatMap(name -> parse(name).stream())
                .toList();
    }

    String text() {
        return String.format(Locale.ROOT, "log-%012d-%08d-%019d.seg", sequence, chain, revision);
    }
}
