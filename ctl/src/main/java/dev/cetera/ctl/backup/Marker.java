package dev.cetera.ctl.backup;

import dev.cetera.ctl.backup.store.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// An empty file whose name records a fact about a chain. It is the same in both formats, never changes, and needs
/// neither a lock nor a key. Immutable.
///
/// @param revision the chain's first revision, or for [Kind#RELEASED] its last
public record Marker(int chain, long revision, Kind kind) {
    private static final String PREFIX = "history-";
    private static final Pattern PATTERN =
            Pattern.compile(PREFIX + "(\\d{8})-([0-3]\\d{18})\\.(lower|restored|other|released)");

    /// What a marker records.
    public enum Kind {
        /// The chain began another history at a lower revision, as after the loss of all data.
        LOWER,
        /// The chain began another history with a new cluster ID and a raised revision, as after a restore.
        RESTORED,
        /// The chain began another history in any other way.
        OTHER,
        /// An operator has allowed the chain to expire.
        RELEASED
    }

    /// Returns the marker that releases a chain. Its revision keeps it from releasing a later chain with that number.
    public static Marker releasing(Chain chain) {
        return new Marker(chain.number(), chain.lastRevision(), Kind.RELEASED);
    }

    static Optional<Marker> parse(String name) {
        var matcher = PATTERN.matcher(name);
        return matcher.matches()
                ? Optional.of(new Marker(
                        Integer.parseInt(matcher.group(1)),
                        Long.parseLong(matcher.group(2)),
                        Kind.valueOf(matcher.group(3).toUpperCase(Locale.ROOT))))
                : Optional.empty();
    }

    public static List<Marker> list(ObjectStore store) throws IOException {
        return store.list(PREFIX, "").stream()
                .flatMap(name -> parse(name).stream())
                .toList();
    }

    public void addTo(ObjectStore store) throws IOException {
        store.put(name(), 0, _ -> {});
    }

    String name() {
        return String.format(
                Locale.ROOT,
                "%s%08d-%019d.%s",
                PREFIX,
                chain,
                revision,
                kind.name().toLowerCase(Locale.ROOT));
    }
}
