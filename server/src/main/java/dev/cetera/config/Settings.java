package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.golang.GoStrconv;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The values of the flags that have no component of their own in [Config], by flag name without dashes.
///
/// Flags are added here because a new record component would break callers. Values are compared after parsing, so `60s`
/// equals `1m`. Every method throws [IllegalArgumentException] for a flag that is not a setting or has another type.
///
/// Immutable.
public final class Settings {
    /// Every setting at its default.
    public static final Settings DEFAULTS = of(new Flags(ServerFlags.all()));

    private record Entry(FlagSpec spec, Object value) {}

    private final Map<String, Entry> entries;

    private Settings(Map<String, Entry> entries) {
        this.entries = entries;
    }

    static Settings of(Flags flags) {
        var entries = new TreeMap<String, Entry>();
        for (var spec : flags.known()) {
            if (spec.serving() == FlagSpec.Support.SETTING) {
                entries.put(spec.name(), parse(spec, flags.text(spec.name())));
            }
        }
        return new Settings(entries);
    }

    /// Returns a copy with one setting changed.
    ///
    /// @param value in the syntax of the command line
    /// @throws IllegalArgumentException if the value is invalid for the flag's type
    public Settings with(String flag, String value) {
        var changed = new TreeMap<>(entries);
        changed.put(flag, parse(entry(flag).spec(), value));
        return new Settings(changed);
    }

    /// Returns the value of a string flag.
    public String text(String flag) {
        return value(flag, String.class);
    }

    /// Returns the value of a boolean flag.
    public boolean bool(String flag) {
        return value(flag, Boolean.class);
    }

    /// Returns the value of an integer flag. Unsigned values above [Long#MAX_VALUE] are negative.
    public long number(String flag) {
        return value(flag, Long.class);
    }

    /// Returns the value of a duration flag.
    public Duration duration(String flag) {
        return value(flag, Duration.class);
    }

    /// Returns the sorted value of a URL list flag.
    public List<Url> urls(String flag) {
        List<?> urls = value(flag, List.class);
        return urls.stream().map(Url.class::cast).toList();
    }

    private <T> T value(String flag, Class<T> type) {
        var value = entry(flag).value();
        if (!type.isInstance(value)) {
            throw new IllegalArgumentException("--" + flag + " is not of type " + type.getSimpleName());
        }
        return type.cast(value);
    }

    private Entry entry(String flag) {
        var entry = entries.get(flag);
        if (entry == null) {
            throw new IllegalArgumentException("--" + flag + " is unknown or has its own component in Config");
        }
        return entry;
    }

    private static Entry parse(FlagSpec spec, String value) {
        try {
            return new Entry(spec, spec.parse(value));
        } catch (BadLiteral bad) {
            throw new IllegalArgumentException(
                    "invalid value " + GoStrconv.quote(value) + " for flag -" + spec.name() + ": " + bad.getMessage(),
                    bad);
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Settings that && entries.equals(that.entries);
    }

    @Override
    public int hashCode() {
        return entries.hashCode();
    }

    /// Names the settings that differ from their defaults. Values are omitted because they may be secrets.
    @Override
    public String toString() {
        return "Settings"
                + entries.values().stream()
                        .filter(entry ->
                                !entry.equals(parse(entry.spec(), entry.spec().fallback())))
                        .map(entry -> entry.spec().name())
                        .toList();
    }
}
