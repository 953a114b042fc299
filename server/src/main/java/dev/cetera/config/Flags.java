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
    private final Set<String> explicitlySet = new HashSet<>();
    private final List<String> remainingArgs = new ArrayList<>();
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

    Flags(List<FlagSpec> flagSpecs) {
        for (var spec : flagSpecs) {
            specs.put(spec.name(), spec);
            values.put(spec.name(), spec.defaultValue());
        }
    }

    /// Makes a repeated list flag accumulate, as in Go's `pflag` package.
    Flags withRepeatableLists() {
        repeatableLists = true;
        return this;
    }

    void parse(List<String> args) throws BadFlag, HelpRequested {
        int index = 0;
        while (index < args.size()) {
            var arg = args.get(index);
            if (arg.length() < 2 || arg.charAt(0) != '-') {
                break;
            }
            index++;
            if (arg.equals("--")) {
                break;
            }
            var body = arg.substring(arg.charAt(1) == '-' ? 2 : 1);
            if (body.startsWith("-") || body.startsWith("=")) {
                throw new BadFlag("bad flag syntax: " + arg);
            }
            int equalsIndex = body.indexOf('=');
            var name = equalsIndex < 0 ? body : body.substring(0, equalsIndex);
            var value = equalsIndex < 0 ? null : body.substring(equalsIndex + 1);
            var spec = find(name);
            if (value == null && !spec.isBoolean()) {
                if (index == args.size()) {
                    throw new BadFlag("flag needs an argument: -" + name);
                }
                value = args.get(index++);
            }
            assign(spec, value);
        }
        remainingArgs.addAll(args.subList(index, args.size()));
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

    private void assign(FlagSpec spec, @Nullable String argument) throws BadFlag {
        var value = argument == null ? "true" : argument;
        try {
            set(spec.name(), value);
        } catch (BadLiteral e) {
            var prefix = spec.isBoolean() ? "invalid boolean value " : "invalid value ";
            var infix = spec.isBoolean() ? " for -" : " for flag -";
            throw new BadFlag(prefix + GoStrconv.quote(value) + infix + spec.name() + ": " + e.getMessage());
        }
    }

    /// Validates and sets a known flag.
    void set(String name, String text) throws BadLiteral {
        var spec = spec(name);
        var value = spec.kind() == FlagSpec.Kind.URLS ? urlsValue(spec, text) : text;
        var _ = spec.parse(value);
        boolean appends = spec.kind() == FlagSpec.Kind.GATES || (repeatableLists && spec.kind() == FlagSpec.Kind.LIST);
        values.put(name, appends && isSet(name) ? text(name) + "," + value : value);
        explicitlySet.add(name);
    }

    /// As in etcd, an empty text keeps a member's URLs, and a proxy ignores the path of a URL.
    private String urlsValue(FlagSpec spec, String text) {
        if (text.isEmpty() && !spec.defaultValue().isEmpty()) {
            return text(spec.name());
        }
        return repeatableLists ? text.replaceAll("(?i)(https?://[^/,]*)/[^,]*", "$1") : text;
    }

    /// Sets a known flag to a value that is already validated.
    void put(String name, String value) {
        values.put(spec(name).name(), value);
        explicitlySet.add(name);
    }

    /// Replaces the default of a flag that was not given.
    void putDefault(String name, String value) {
        values.put(spec(name).name(), value);
    }

    /// Returns all known flags, sorted by name.
    Iterable<FlagSpec> specs() {
        return specs.values();
    }

    /// Returns whether the flag was set by an argument, a variable or the configuration file.
    boolean isSet(String name) {
        return explicitlySet.contains(name);
    }

    boolean isSet(Setting<?> setting) {
        return isSet(setting.name());
    }

    /// Returns whether the flag is set to a non-default value.
    boolean isChanged(String name) {
        var spec = spec(name);
        return isSet(name) && !spec.isSameValue(text(name), spec.defaultValue());
    }

    boolean isChanged(Setting<?> setting) {
        return isChanged(setting.name());
    }

    /// Returns the arguments after the flags.
    List<String> remainingArgs() {
        return remainingArgs;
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
        } catch (BadLiteral e) {
            throw new IllegalStateException(e);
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
            return FlagValues.parseBool(text(name));
        } catch (BadLiteral e) {
            throw new IllegalStateException(e);
        }
    }

    long durationNanos(String name) {
        try {
            return FlagValues.parseDurationNanos(text(name));
        } catch (BadLiteral e) {
            throw new IllegalStateException(e);
        }
    }

    /// Parses the value as URLs, even if the flag is a string, as `--listen-metrics-urls` is.
    List<Url> urls(Setting<?> setting) {
        return parseUrls(text(setting));
    }

    /// Parses a validated list of URLs, which may be empty.
    static List<Url> parseUrls(String text) {
        try {
            return text.isEmpty() ? List.of() : Url.parseList(text);
        } catch (BadLiteral e) {
            throw new IllegalStateException(e);
        }
    }
}
