package dev.cetera.config;

import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Flag values, parsed by the rules of Go's `flag` package: one dash or two, a value after `=` or in the next argument,
/// no separate value for booleans, and no flags after the first non-flag argument.
///
/// Confined to the thread that starts the program.
final class Flags {
    private final Map<String, FlagSpec> specs = new TreeMap<>();
    private final Map<String, String> values = new HashMap<>();
    private final Set<String> set = new HashSet<>();
    private final List<String> rest = new ArrayList<>();
    private boolean repeatableLists;

    /// The arguments cannot be parsed. The message is meant for the user.
    static final class BadFlag extends Exception {
        private static final long serialVersionUID = 1;

        BadFlag(String message) {
            super(message);
        }
    }

    /// `-h` or `-help` was among the arguments.
    static final class HelpRequested extends Exception {
        private static final long serialVersionUID = 1;
    }

    Flags(List<FlagSpec> known) {
        for (var spec : known) {
            specs.put(spec.name(), spec);
            values.put(spec.name(), spec.fallback());
        }
    }

    /// Makes a repeated list flag accumulate, as in Go's `pflag` package.
    Flags withRepeatableLists() {
        repeatableLists = true;
        return this;
    }

    void parse(List<String> args) throws BadFlag, HelpRequested {
        int at = 0;
        while (at < args.size()) {
            var arg = args.get(at);
            if (arg.length() < 2 || arg.charAt(0) != '-') {
                break;
            }
            at++;
            if (arg.equals("--")) {
                break;
            }
            var body = arg.substring(arg.charAt(1) == '-' ? 2 : 1);
            if (body.startsWith("-") || body.startsWith("=")) {
                throw new BadFlag("bad flag syntax: " + arg);
            }
            int equals = body.indexOf('=');
            var name = equals < 0 ? body : body.substring(0, equals);
            var value = equals < 0 ? null : body.substring(equals + 1);
            var spec = find(name);
            if (value == null && !spec.isBoolean()) {
                if (at == args.size()) {
                    throw new BadFlag("flag needs an argument: -" + name);
                }
                value = args.get(at++);
            }
            assign(spec, value);
        }
        rest.addAll(args.subList(at, args.size()));
    }

    private FlagSpec find(String name) throws BadFlag, HelpRequested {
        var spec = specs.get(name);
        if (spec == null) {
            if (name.equals("help") || name.equals("h")) {
                throw new HelpRequested();
            }
            throw new BadFlag("flag provided but not defined: -" + name);
        }
        return spec;
    }

    private void assign(FlagSpec spec, @Nullable String given) throws BadFlag {
        var value = given == null ? "true" : given;
        try {
            set(spec.name(), value);
        } catch (BadLiteral bad) {
            var what = spec.isBoolean() ? "invalid boolean value " : "invalid value ";
            var where = spec.isBoolean() ? " for -" : " for flag -";
            throw new BadFlag(what + GoStrconv.quote(value) + where + spec.name() + ": " + bad.getMessage());
        }
    }

    /// Validates and sets a known flag.
    void set(String name, String value) throws BadLiteral {
        var spec = spec(name);
        var _ = spec.parse(value);
        boolean appends = spec.kind() == FlagSpec.Kind.GATES || (repeatableLists && spec.kind() == FlagSpec.Kind.LIST);
        values.put(name, appends && isSet(name) ? text(name) + "," + value : value);
        set.add(name);
    }

    /// Sets a known flag to a value that is already validated.
    void put(String name, String value) {
        values.put(spec(name).name(), value);
        set.add(name);
    }

    /// Replaces the default of a flag that was not given.
    void putDefault(String name, String value) {
        values.put(spec(name).name(), value);
    }

    /// Returns all known flags, sorted by name.
    Iterable<FlagSpec> known() {
        return specs.values();
    }

    /// Returns whether the flag was set by an argument, a variable or the configuration file.
    boolean isSet(String name) {
        return set.contains(name);
    }

    boolean isSet(Setting<?> setting) {
        return isSet(setting.name());
    }

    /// Returns whether the flag is set to a non-default value.
    boolean isChanged(String name) {
        var spec = spec(name);
        return isSet(name) && !spec.same(text(name), spec.fallback());
    }

    boolean isChanged(Setting<?> setting) {
        return isChanged(setting.name());
    }

    /// Returns the arguments after the flags.
    List<String> rest() {
        return rest;
    }

    FlagSpec spec(String name) {
        var spec = specs.get(name);
        if (spec == null) {
            throw new IllegalArgumentException("no flag " + name);
        }
        return spec;
    }

    // Typed accessors; the values are already validated

    <T> T get(Setting<T> setting) {
        var spec = spec(setting.name());
        try {
            // A configuration file can set a choice that only a later check rejects.
            return setting.cast(spec.kind() == FlagSpec.Kind.CHOICE ? text(setting) : spec.parse(text(setting)));
        } catch (BadLiteral unchecked) {
            throw new IllegalStateException(unchecked);
        }
    }

    /// Returns the value as it was given.
    String text(Setting<?> setting) {
        return text(setting.name());
    }

    String text(String name) {
        var value = values.get(name);
        if (value == null) {
            throw new IllegalArgumentException("no flag " + name);
        }
        return value;
    }

    boolean bool(String name) {
        try {
            return FlagValues.bool(text(name));
        } catch (BadLiteral unchecked) {
            throw new IllegalStateException(unchecked);
        }
    }

    long durationNanos(String name) {
        try {
            return FlagValues.durationNanos(text(name));
        } catch (BadLiteral unchecked) {
            throw new IllegalStateException(unchecked);
        }
    }

    /// Parses the value as URLs, even if the flag is a string, as `--listen-metrics-urls` is.
    List<Url> urls(Setting<?> setting) {
        try {
            return text(setting).isEmpty() ? List.of() : Url.list(text(setting));
        } catch (BadLiteral unchecked) {
            throw new IllegalStateException(unchecked);
        }
    }
}
