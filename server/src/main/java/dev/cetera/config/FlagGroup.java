package dev.cetera.config;

import dev.cetera.config.FlagSpec.Kind;
import dev.cetera.config.FlagSpec.Support;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Collects flags in the order of their declaration. Each declaration returns the typed key for the flag's value.
/// Modified only while the class that declares the flags is initialized.
final class FlagGroup {
    private final List<FlagSpec> flags;
    private final Support support;
    private final boolean ceteraOnly;

    /// Creates an empty group whose flags have [Support#SETTING].
    FlagGroup() {
        this(new ArrayList<>(), Support.SETTING, false);
    }

    private FlagGroup(List<FlagSpec> flags, Support support, boolean ceteraOnly) {
        this.flags = flags;
        this.support = support;
        this.ceteraOnly = ceteraOnly;
    }

    /// Returns a view of this group that declares flags with another support status.
    FlagGroup withSupport(Support other) {
        return new FlagGroup(flags, other, ceteraOnly);
    }

    /// Returns a view of this group that declares flags which no etcd release has, and says so in their help.
    FlagGroup ceteraOnly() {
        return new FlagGroup(flags, support, true);
    }

    /// Appends flags that are declared elsewhere.
    FlagGroup include(List<FlagSpec> others) {
        flags.addAll(others);
        return this;
    }

    List<FlagSpec> flags() {
        return List.copyOf(flags);
    }

    Setting<String> text(String name, String defaultValue, String help) {
        return declare(name, Kind.STRING, defaultValue, help);
    }

    Setting<Boolean> bool(String name, String defaultValue, String help) {
        return declare(name, Kind.BOOL, defaultValue, help);
    }

    Setting<Long> unsigned(String name, String defaultValue, String help) {
        return declare(name, Kind.UINT, defaultValue, help);
    }

    Setting<Long> signed(String name, String defaultValue, String help) {
        return declare(name, Kind.INT64, defaultValue, help);
    }

    Setting<Duration> duration(String name, String defaultValue, String help) {
        return declare(name, Kind.DURATION, defaultValue, help);
    }

    Setting<List<Url>> urls(String name, String defaultValue, String help) {
        return declare(name, Kind.URLS, defaultValue, help);
    }

    Setting<List<String>> list(String name, String defaultValue, String help) {
        return declare(name, Kind.LIST, defaultValue, help);
    }

    Setting<String> choice(String name, String defaultValue, String help, String... choices) {
        return declare(name, Kind.CHOICE, defaultValue, help, choices);
    }

    private <T> Setting<T> declare(String name, Kind kind, String defaultValue, String help, String... choices) {
        var text = ceteraOnly ? help.replaceFirst("\\.?$", " (Cetera only)$0") : help;
        flags.add(new FlagSpec(name, kind, defaultValue, List.of(choices), support, text));
        return new Setting<>(name);
    }
}
