package dev.cetera.ctl.backup;

import dev.cetera.ctl.backup.store.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// An empty file whose name records that the recorder saw a change of the auth state. The log has no such changes, so
/// a restore from an earlier snapshot lacks it. Like a [Marker], it is the same in both formats. Immutable.
///
/// @param revision the log's revision when the recorder last saw the state before the change
/// @param time when the recorder saw the change
public record AuthChange(int chain, long revision, Instant time, Kind kind) {
    private static final String PREFIX = "auth-";
    private static final Pattern PATTERN =
            Pattern.compile(PREFIX + "(\\d{8})-([0-3]\\d{18})-(\\d{8}T\\d{6}\\.\\d{3}Z)\\.(enabled|disabled|changed)");

    /// What has changed.
    public enum Kind {
        ENABLED("authentication was enabled"),
        DISABLED("authentication was disabled"),
        CHANGED("users or roles were changed");

        private final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    static Optional<AuthChange> parse(String name) {
        var matcher = PATTERN.matcher(name);
        try {
            return matcher.matches()
                    ? Optional.of(new AuthChange(
                            Integer.parseInt(matcher.group(1)),
                            Long.parseLong(matcher.group(2)),
                            FileNames.TIME.parse(matcher.group(3), Instant::from),
                            Kind.valueOf(matcher.group(4).toUpperCase(Locale.ROOT))))
                    : Optional.empty();
        } catch (DateTimeParseException _) {
            return Optional.empty();
        }
    }

    public static List<AuthChange> list(ObjectStore store) throws IOException {
        return store.list(PREFIX, "").stream()
                .flatMap(name -> parse(name).stream())
                .toList();
    }

    public void addTo(ObjectStore store) throws IOException {
        store.put(name(), 0, _ -> {});
    }

    /// Whether the snapshot is of this chain, and was taken before the change was seen.
    boolean follows(BaseSnapshot snapshot) {
        return snapshot.chain() == chain && time.isAfter(snapshot.time());
    }

    public String describe() {
        return "the recorder saw at " + time + " that " + kind.text;
    }

    String name() {
        return String.format(
                Locale.ROOT,
                "%s%08d-%019d-%s.%s",
                PREFIX,
                chain,
                revision,
                FileNames.TIME.format(time),
                kind.name().toLowerCase(Locale.ROOT));
    }
}
