package dev.cetera.config;

/// The name and type of a flag: a key for [Settings#get]. Immutable.
///
/// @param <T> the type of the flag's parsed value
public final class Setting<T> {
    private final String name;

    Setting(String name) {
        this.name = name;
    }

    public String name() {
        return name;
    }

    /// Casts a value that [FlagSpec#parse] returned for this flag.
    @SuppressWarnings("unchecked") // FlagGroup pairs a kind with the type that it is parsed into
    T cast(Object value) {
        return (T) value;
    }
}
