package dev.cetera.config;

import dev.cetera.config.FlagSpec.Kind;
import java.time.Duration;
import java.util.List;

/// The name and type of a flag: a key for [Settings#get]. Immutable.
///
/// @param <T> the type of the flag's parsed value
public final class Setting<T> {
    private final String name;
    private final Kind kind;

    private Setting(String name, Kind kind) {
        this.name = name;
        this.kind = kind;
    }

    static Setting<String> text(String name) {
        return new Setting<>(name, Kind.STRING);
    }

    static Setting<String> choice(String name) {
        return new Setting<>(name, Kind.CHOICE);
    }

    static Setting<Boolean> bool(String name) {
        return new Setting<>(name, Kind.BOOL);
    }

    static Setting<Long> unsigned(String name) {
        return new Setting<>(name, Kind.UINT);
    }

    static Setting<Long> signed(String name) {
        return new Setting<>(name, Kind.INT64);
    }

    static Setting<Duration> duration(String name) {
        return new Setting<>(name, Kind.DURATION);
    }

    static Setting<List<Url>> urls(String name) {
        return new Setting<>(name, Kind.URLS);
    }

    static Setting<List<String>> list(String name) {
        return new Setting<>(name, Kind.LIST);
    }

    public String name() {
        return name;
    }

    Kind kind() {
        return kind;
    }

    /// Casts a value that [FlagSpec#parse] returned for this flag.
    @SuppressWarnings("unchecked") // each factory method pairs a kind with the type that it is parsed into
    T cast(Object value) {
        return (T) value;
    }
}
