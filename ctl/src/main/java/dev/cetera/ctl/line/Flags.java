package dev.cetera.ctl.line;

import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The values of a command's flags. Confined to the thread that parses the command line.
public final class Flags {
    private final Map<String, Flag> flagsByName = new HashMap<>();
    private final Map<String, String> values = new HashMap<>();
    private final Set<String> setOnCommandLine = new HashSet<>();
    private final Map<String, String> fixedValues = new HashMap<>();

    public Flags(List<Flag> flags) {
        this(flags, List.of());
    }

    /// Creates the flags with their defaults.
    ///
    /// @param fixedFlags flags that can be read but not set
    Flags(List<Flag> flags, List<Flag> fixedFlags) {
        fixedFlags.forEach(flag -> fixedValues.put(flag.name(), flag.defaultValue()));
        flags.forEach(flag -> flagsByName.put(flag.name(), flag));
    }

    /// Returns whether the flag was set on the command line.
    public boolean isSet(String name) {
        return setOnCommandLine.contains(name);
    }

    /// Returns whether the flag was set on the command line or by its variable.
    public boolean hasValue(String name) {
        return values.containsKey(name);
    }

    /// Returns whether the command line may set the flag.
    public boolean accepts(String name) {
        return flagsByName.containsKey(name);
    }

    public String text(String name) {
        return RawText.toDisplayString(rawText(name));
    }

    /// Returns the value as [RawText], which preserves the bytes of keys.
    public String rawText(String name) {
        var flag = flagsByName.get(name);
        var value = values.get(name);
        if (value == null) {
            value = flag == null ? fixedValues.get(name) : flag.defaultValue();
        }
        if (value == null) {
            throw new IllegalArgumentException("no flag --" + name);
        }
        return value;
    }

    public boolean isTrue(String name) {
        return GoStrconv.parseBool(text(name));
    }

    public long number(String name) {
        return GoStrconv.parseInt(text(name), 0);
    }

    public Duration duration(String name) {
        var flag = flagsByName.get(name);
        return flag == null ? GoDuration.parse(text(name)) : flag.parseDuration(text(name));
    }

    /// Returns the comma-separated values. Trailing commas are ignored.
    public List<String> list(String name) {
        var joined = text(name);
        return joined.isEmpty() ? List.of() : Arrays.asList(joined.split(",", 0));
    }

    @Nullable
    Flag byName(String name) {
        return flagsByName.get(name);
    }

    @Nullable
    Flag byShorthand(char letter) {
        for (var flag : flagsByName.values()) {
            if (flag.shorthand().equals(String.valueOf(letter))) {
                return flag;
            }
        }
        return null;
    }

    void set(Flag flag, String value) {
        flag.check(value);
        var previous = values.get(flag.name());
        var repeated = flag.kind() == Flag.Kind.LIST && previous != null && isSet(flag.name());
        values.put(flag.name(), repeated ? previous + "," + value : value);
        setOnCommandLine.add(flag.name());
    }

    /// Sets a value from the environment, without marking the flag as given. Returns false if the value is invalid.
    public boolean setFromEnvironment(Flag flag, String value) {
        try {
            flag.check(value);
        } catch (IllegalArgumentException e) {
            return false;
        }
        values.put(flag.name(), value);
        return true;
    }
}
