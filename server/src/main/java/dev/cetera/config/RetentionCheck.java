package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Detects a duration as the retention of the mode `revision`, in which each nanosecond counts as one revision. The
/// member still starts, because either guess at what was meant could delete history. Not part of the embedding API.
/// Stateless.
public final class RetentionCheck {
    /// A shorter duration may be a count that a tool has printed as Go prints a duration.
    private static final long MIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private RetentionCheck() {}

    /// Returns the retention as it was given, if it is such a duration.
    public static Optional<String> misreadDuration(Settings settings) {
        var text = settings.get(MemberSetting.AUTO_COMPACTION_RETENTION);
        try {
            return settings.get(MemberSetting.AUTO_COMPACTION_MODE).equals(FlagValidator.REVISION)
                            && FlagValues.parseDurationNanos(text) >= MIN_NANOS
                    ? Optional.of(text)
                    : Optional.empty();
        } catch (BadLiteral _) {
            return Optional.empty(); // a plain number
        }
    }

    static Optional<String> warning(Settings settings) {
        return misreadDuration(settings)
                .map(text -> "--auto-compaction-retention=" + text + " is a duration, but the mode is revision, so"
                        + " this member never compacts; set --auto-compaction-mode=periodic, or give the retention as"
                        + " a number of revisions");
    }
}
