package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.golang.GoStrconv;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The values of the flags that take effect, by flag name without dashes.
///
/// Values are compared after parsing, so `60s` equals `1m`; equality ignores [#isSet]. A flag's old `experimental-`
/// name is an alias for its current name. Every method throws [IllegalArgumentException] for a flag that is not a
/// setting or has a different type.
///
/// The lookups by name are for applications. The server passes a [Setting], so that the compiler checks name and type.
///
/// Immutable.
public final class Settings {
    /// Every setting at its default.
    public static final Settings DEFAULTS = of(new Flags(ServerFlags.all()));

    private record Entry(FlagSpec spec, Object value) {}

    private final Map<String, Entry> entries;
    /// Whether each flag was given, including the flags that are not settings.
    private final Map<String, Boolean> isSetByFlag;

    private Settings(Map<String, Entry> entries, Map<String, Boolean> isSetByFlag) {
        this.entries = entries;
        this.isSetByFlag = isSetByFlag;
    }

    static Settings of(Flags flags) {
        var entries = new TreeMap<String, Entry>();
        var isSetByFlag = new TreeMap<String, Boolean>();
        for (var spec : flags.specs()) {
            isSetByFlag.put(spec.name(), flags.isSet(spec.name()));
            if (spec.support() == FlagSpec.Support.SETTING) {
                entries.put(spec.name(), new Entry(spec, flags.get(new Setting<>(spec.name()))));
            }
        }
        return new Settings(entries, isSetByFlag);
    }

    /// Returns a copy with one setting changed.
    ///
    /// @param value the new value in command-line syntax
    /// @throws IllegalArgumentException if the value is invalid for the flag
    public Settings with(String flag, String value) {
        var newEntries = new TreeMap<>(entries);
        var spec = entry(flag).spec();
        newEntries.put(spec.name(), parse(spec, value));
        var newIsSetByFlag = new TreeMap<>(isSetByFlag);
        newIsSetByFlag.put(spec.name(), true);
        var changed = new Settings(newEntries, newIsSetByFlag);
        if (spec.name().equals(MemberSetting.LEADER_PRIORITY.name())) {
            FlagValidator.requireValidLeaderPriority(changed.get(MemberSetting.LEADER_PRIORITY));
        }
        return changed;
    }

    /// Returns the value of a setting. Unsigned values above [Long#MAX_VALUE] are negative.
    public <T> T get(Setting<T> setting) {
        return setting.cast(entry(setting.name()).value());
    }

    /// Returns whether a flag was set, as [#isSet(String)] does.
    public boolean isSet(Setting<?> setting) {
        return isSet(setting.name());
    }

    /// Returns whether a flag was set by an argument, a variable, the configuration file or [#with], even to its
    /// default value. Unlike the other methods, this one accepts every flag.
    public boolean isSet(String flag) {
        var isSet = isSetByFlag.get(OldNames.currentName(flag));
        if (isSet == null) {
            throw new IllegalArgumentException("--" + flag + " is unknown");
        }
        return isSet;
    }

    /// Returns whether a feature gate such as `LeaseCheckpoint` is enabled, by `--feature-gates`, its old flag or
    /// its default.
    public boolean gate(String name) {
        return FeatureGate.forName(name).isEnabled(this);
    }

    /// Returns the stage of every feature gate, `ALPHA` or `BETA`, by the gate's name.
    public static Map<String, String> gateStages() {
        var stages = new TreeMap<String, String>();
        for (var gate : FeatureGate.values()) {
            stages.put(gate.gateName, gate.beta ? "BETA" : "ALPHA");
        }
        return stages;
    }

    /// Returns the name-value pairs of `--feature-gates`.
    Map<?, ?> gates() {
        return value(FeatureGate.FLAG, Map.class);
    }

    /// Returns the elements of a list flag, in the order given.
    public List<String> list(String flag) {
        return elements(flag, FlagSpec.Kind.LIST, String.class);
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

    /// Returns the nanoseconds of a duration flag, or of its default if the value is not positive.
    public long positiveNanos(String flag) {
        var value = duration(flag);
        var spec = entry(flag).spec();
        return (value.isPositive()
                        ? value
                        : (Duration) parse(spec, spec.defaultValue()).value())
                .toNanos();
    }

    /// Returns the nanoseconds of a duration setting, or of its default if the value is not positive.
    public long positiveNanos(Setting<Duration> setting) {
        return positiveNanos(setting.name());
    }

    /// Returns the sorted value of a URL list flag.
    public List<Url> urls(String flag) {
        return elements(flag, FlagSpec.Kind.URLS, Url.class);
    }

    private <T> List<T> elements(String flag, FlagSpec.Kind kind, Class<T> type) {
        if (entry(flag).spec().kind() != kind) {
            throw new IllegalArgumentException("--" + flag + " is not a list of " + type.getSimpleName());
        }
        List<?> elements = value(flag, List.class);
        return elements.stream().map(type::cast).toList();
    }

    private <T> T value(String flag, Class<T> type) {
        var value = entry(flag).value();
        if (!type.isInstance(value)) {
            throw new IllegalArgumentException("--" + flag + " is not of type " + type.getSimpleName());
        }
        return type.cast(value);
    }

    private Entry entry(String flag) {
        var entry = entries.get(OldNames.currentName(flag));
        if (entry == null) {
            throw new IllegalArgumentException("--" + flag + " is unknown or has no effect");
        }
        return entry;
    }

    private static Entry parse(FlagSpec spec, String value) {
        try {
            return new Entry(spec, spec.parse(value));
        } catch (BadLiteral e) {
            throw new IllegalArgumentException(
                    "invalid value " + GoStrconv.quote(value) + " for flag -" + spec.name() + ": " + e.getMessage(), e);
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
                                !entry.equals(parse(entry.spec(), entry.spec().defaultValue())))
                        .map(entry -> entry.spec().name())
                        .toList();
    }
}
