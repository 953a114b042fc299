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
    private final Map<String, Flag> known = new HashMap<>();
    private final Map<String, String> values = new HashMap<>();
    private final Set<String> given = new HashSet<>();
    private final Map<String, String> fixed = new HashMap<>();

    public Flags(List<Flag> flags) {
        this(flags, List.of());
    }

    /// Creates the flags with their defaults.
    ///
    /// @param fixedFlags flags that can be read but not set
    Flags(List<Flag> flags, List<Flag> fixedFlags) {
        fixedFlags.forEach(flag -> fixed.put(flag.name(), flag.initial()));
        flags.forEach(flag -> known.put(flag.name(), flag));
    }

    /// Returns whether the flag was set on the command line.
    public boolean isGiven(String name) {
        return given.contains(name);
    }

    /// Returns whether the command line may set the flag.
    public boolean accepts(String name) {
        return known.containsKey(name);
    }

    public String text(String name) {
        return RawText.text(raw(name));
    }

    /// Returns the value as [RawText], which preserves the bytes of keys.
    public String raw(String name) {
        var flag = known.get(name);
        var value = flag == null ? fixed.get(name) : values.getOrDefault(name, flag.initial());
        if (value == null) {
            throw new IllegalArgumentException("no flag --" + name);
        }
        return value;
    }

    public boolean is(String name) {
        return GoStrconv.parseBool(text(name));
    }

    public long number(String name) {
        return GoStrconv.parseInt(text(name), 0);
    }

    public Duration duration(String name) {
        return GoDuration.parse(text(name));
    }

    /// Returns the comma-separated values. Trailing commas are ignored.
    public List<String> list(String name) {
        var all = text(name);
        return all.isEmpty() ? List.of() : Arrays.asList(all.split(",", 0));
    }

    @Nullable
    Flag byName(String name) {
        return known.get(name);
    }

    @Nullable
    Flag byShorthand(char letter) {
        for (var flag : known.values()) {
            if (flag.shorthand().equals(String.valueOf(letter))) {
                return flag;
            }
        }
        return null;
    }

    void set(Flag flag, String value) {
        flag.check(value);
        var before = values.get(flag.name());
        var repeated = flag.kind() == Flag.Kind.LIST && before != null && isGiven(flag.name());
        values.put(flag.name(), repeated ? before + "," + value : value);
        given.add(flag.name());
    }

    /// Sets a value from the environment, without marking the flag as given. Returns false if the value is invalid.
    public boolean preset(Flag flag, String value) {
        try {
            flag.check(value);
        } catch (IllegalArgumentException e) {
            return false;
        }
        values.put(flag.name(), value);
        return true;
    }
}
