package dev.cetera.config;

import dev.cetera.config.FlagSpec.Kind;
import dev.cetera.config.FlagValues.BadLiteral;
import dev.cetera.config.YamlDocument.BadFile;
import dev.cetera.config.YamlDocument.Value;
import dev.cetera.golang.GoStrconv;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Reads flag values from a YAML or JSON configuration file by etcd's rules.
///
/// Keys are case-insensitive flag names, types are strict, and `null` keeps a default. A URL list is one string,
/// durations are nanoseconds, and the TLS settings are in two sections. Errors have the texts of Go's decoder.
///
/// Confined to the thread that starts the program.
final class ConfigFile {
    /// The file is well-formed, but one of its values is a fatal error.
    static final class BadValue extends Exception {
        private static final long serialVersionUID = 1;
        /// The etcd package name to log under.
        final String source;
        /// Whether etcd panics on this error.
        final boolean panics;

        BadValue(String source, String message, boolean panics) {
            super(message);
            this.source = source;
            this.panics = panics;
        }
    }

    /// The keys of a TLS section whose flags have no key at the top level.
    private static final List<String> TLS_KEYS =
            List.of("ca-file", "cert-file", "key-file", "client-cert-auth", "trusted-ca-file", "auto-tls");

    /// A nested mapping of the file.
    ///
    /// @param type     the Go type, for errors
    /// @param keys     the flag for each key
    /// @param sections the mappings inside this one
    private record Section(String type, Map<String, String> keys, Map<String, Section> sections) {}

    private static final Map<String, Section> SECTIONS = Map.of(
            "client-transport-security", tlsSection("", "client-"),
            "peer-transport-security", tlsSection("peer-", "peer-"),
            "socket-options", section("transport.SocketOpts", "socket-", Map.of(), "reuse-address", "reuse-port"),
            "discovery-config", discoverySection());
    /// The proxy keys, which etcd decodes in a second pass that accepts any scalar as a string.
    private static final Set<String> PROXY_KEYS = Set.of(
            "proxy",
            "discovery-fallback",
            "proxy-failure-wait",
            "proxy-refresh-interval",
            "proxy-dial-timeout",
            "proxy-write-timeout",
            "proxy-read-timeout");

    private static final String RETENTION_KEY = "auto-compaction-retention";
    /// String keys that need no quotes. The retention is a number of hours in etcd 3.2.
    private static final Set<String> NUMBER_OR_STRING_KEYS =
            Set.of(RETENTION_KEY, "initial-cluster-release", "auto-upgrade-release");

    private static final String CONFIG_STRUCT = "configYAML";
    private static final String PROXY_STRUCT = "configProxy";

    private final Flags flags;
    private final Map<String, FlagSpec> specsByKey = new HashMap<>();
    private final List<String> unknownKeys = new ArrayList<>();
    private boolean unquotedRetention;

    private ConfigFile(Flags flags) {
        this.flags = flags;
        for (var spec : flags.specs()) {
            specsByKey.put(spec.name(), spec);
        }
        for (var prefix : List.of("", "peer-")) {
            TLS_KEYS.forEach(key -> specsByKey.remove(prefix + key));
        }
        specsByKey.put("experimental-snapshot-catch-up-entries", flags.spec("experimental-snapshot-catchup-entries"));
        specsByKey.remove("config-file");
        specsByKey.remove("version");
        specsByKey.remove("check-config");
        specsByKey.values().removeIf(spec -> spec.kind() == Kind.RETIRED);
    }

    private static Section section(String type, String prefix, Map<String, Section> sections, String... keys) {
        var flagsByKey = new HashMap<String, String>();
        for (var key : keys) {
            flagsByKey.put(key, prefix + key);
        }
        return new Section(type, flagsByKey, sections);
    }

    private static Section tlsSection(String prefix, String side) {
        var flagsByKey = new HashMap<String, String>();
        TLS_KEYS.forEach(key -> flagsByKey.put(key, prefix + key));
        flagsByKey.put("client-cert-file", prefix + "client-cert-file");
        flagsByKey.put("client-key-file", prefix + "client-key-file");
        flagsByKey.put("allowed-cn", side + "cert-allowed-cn");
        flagsByKey.put("allowed-hostname", side + "cert-allowed-hostname");
        if (!prefix.isEmpty()) {
            flagsByKey.put("skip-client-san-verification", "peer-skip-client-san-verification");
        }
        return new Section("embed.securityConfig", flagsByKey, Map.of());
    }

    private static Section discoverySection() {
        var prefix = "discovery-";
        var secure = section(
                "clientv3.SecureConfig",
                prefix,
                Map.of(),
                "cert",
                "key",
                "cacert",
                "insecure-transport",
                "insecure-skip-tls-verify");
        var auth = new Section(
                "clientv3.AuthConfig",
                Map.of("username", "discovery-user", "password", "discovery-password"),
                Map.of());
        var client = section(
                "clientv3.ConfigSpec",
                prefix,
                Map.of("secure", secure, "auth", auth),
                "endpoints",
                "dial-timeout",
                "request-timeout",
                "keepalive-time",
                "keepalive-timeout");
        return section("v3discovery.DiscoveryConfig", prefix, Map.of("client", client), "token");
    }

    /// Returns the key that sets a flag, with the name of its section if it has one.
    static String keyOf(String flag) {
        for (var section : SECTIONS.entrySet()) {
            for (var key : section.getValue().keys().entrySet()) {
                if (key.getValue().equals(flag)) {
                    return section.getKey() + "." + key.getKey();
                }
            }
        }
        return flag;
    }

    /// Returns whether the first line that is not blank, a comment or a `[section]` assigns a variable, as in the
    /// environment files that packages install for systemd.
    static boolean isEnvironmentFile(String text) {
        return text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith("["))
                .limit(1)
                .anyMatch(line -> line.matches("(export +)?[A-Z][A-Z0-9_]* *=.*"));
    }

    /// What a file contains that deserves a warning.
    ///
    /// @param unquotedRetention whether `auto-compaction-retention` is a number, which only etcd 3.2 accepts
    record Warnings(List<String> unknownKeys, boolean unquotedRetention) {}

    /// Sets the flags to the values in a file.
    static Warnings read(String text, Flags flags) throws BadFile, BadValue {
        var file = new ConfigFile(flags);
        file.read(YamlDocument.parse(text));
        return new Warnings(List.copyOf(file.unknownKeys), file.unquotedRetention);
    }

    private void read(Value document) throws BadFile, BadValue {
        if (document instanceof Value.Null) {
            return;
        }
        if (!(document instanceof Value.Mapping(var fields))) {
            throw typeMismatch(document, "value of type embed.configYAML");
        }
        var flagValues = new TreeMap<String, String>();
        var proxyValues = new TreeMap<String, String>();
        // Go's decoder visits the keys in sorted order.
        for (var entry : new TreeMap<>(fields).entrySet()) {
            var key = entry.getKey().toLowerCase(Locale.ROOT);
            var section = SECTIONS.get(key);
            var spec = specsByKey.get(key);
            if (entry.getValue() instanceof Value.Null && (section != null || spec != null)) {
                continue;
            }
            if (section != null) {
                readSection(CONFIG_STRUCT, key, section, entry.getValue(), flagValues);
            } else if (spec == null) {
                unknownKeys.add(entry.getKey());
            } else if (!PROXY_KEYS.contains(key)) {
                flagValues.put(spec.name(), toFlagText(spec, CONFIG_STRUCT, key, entry.getValue()));
                unquotedRetention |= key.equals(RETENTION_KEY) && entry.getValue() instanceof Value.Numeric;
            }
        }
        for (var entry : new TreeMap<>(fields).entrySet()) {
            var key = entry.getKey().toLowerCase(Locale.ROOT);
            if (PROXY_KEYS.contains(key) && !(entry.getValue() instanceof Value.Null)) {
                var spec = flags.spec(key);
                proxyValues.put(key, toFlagText(spec, PROXY_STRUCT, key, entry.getValue()));
            }
        }
        setUrls(flagValues);
        setGates(flagValues.remove(FeatureGate.FLAG));
        for (var name : List.of("initial-cluster-release", "auto-upgrade-release", "v2-deprecation")) {
            setChoice(name, flagValues.remove(name), name);
        }
        flagValues.forEach(flags::put);
        setProxy(proxyValues);
    }

    private void readSection(
            String structName, String path, Section section, Value value, Map<String, String> flagValues)
            throws BadFile {
        if (!(value instanceof Value.Mapping(var fields))) {
            throw typeMismatch(value, "struct field " + structName + "." + path + " of type " + section.type());
        }
        var sectionStructName = section.type().substring(section.type().indexOf('.') + 1);
        for (var entry : new TreeMap<>(fields).entrySet()) {
            var key = entry.getKey().toLowerCase(Locale.ROOT);
            var flag = section.keys().get(key);
            var nested = section.sections().get(key);
            boolean isPresent = !(entry.getValue() instanceof Value.Null);
            if (flag == null && nested == null) {
                unknownKeys.add(path + "." + entry.getKey());
            } else if (isPresent && flag != null) {
                flagValues.put(
                        flag, toFlagText(flags.spec(flag), sectionStructName, path + "." + key, entry.getValue()));
            } else if (isPresent && nested != null) {
                readSection(sectionStructName, path + "." + key, nested, entry.getValue(), flagValues);
            }
        }
    }

    /// Converts a value to the flag's text syntax.
    private static String toFlagText(FlagSpec spec, String structName, String key, Value value) throws BadFile {
        var target = "struct field " + structName + "." + key + " of type ";
        boolean isProxyKey = structName.equals(PROXY_STRUCT);
        if (NUMBER_OR_STRING_KEYS.contains(key) && value instanceof Value.Numeric(var number)) {
            return number;
        }
        if (key.equals("log-output") && value instanceof Value.Sequence) {
            return list(value, target); // a string up to etcd 3.3, a sequence in 3.4
        }
        return switch (spec.kind()) {
            case STRING, URLS, CHOICE, GATES, RETIRED -> string(value, target, isProxyKey);
            // Top-level keys that exist only in Cetera also accept the flag's comma-separated syntax.
            case LIST ->
                key.contains("cert-allowed-") && value instanceof Value.Text(var text) ? text : list(value, target);
            case BOOL -> {
                if (value instanceof Value.Bool(boolean boolValue)) {
                    yield String.valueOf(boolValue);
                }
                throw typeMismatch(value, target + "bool");
            }
            case UINT -> {
                if (List.of("heartbeat-interval", "election-timeout").contains(spec.name())) {
                    rejectUnit(value, target + "uint", TimeUnit.MILLISECONDS);
                }
                yield amount(spec, value, target, spec.name().equals("snapshot-count") ? "uint64" : "uint");
            }
            case INT64 -> amount(spec, value, target, "int64");
            case DURATION -> {
                rejectUnit(value, target + "time.Duration", TimeUnit.NANOSECONDS);
                yield number(value, target, "time.Duration") + "ns";
            }
        };
    }

    /// Rejects a duration with a unit, appending the equivalent plain number to etcd's error. Accepting the unit
    /// would allow files that etcd rejects after a rollback.
    private static void rejectUnit(Value value, String target, TimeUnit unit) throws BadFile {
        if (!(value instanceof Value.Text(var text))) {
            return;
        }
        try {
            long number = unit.convert(FlagValues.parseDurationNanos(text), TimeUnit.NANOSECONDS);
            throw new BadFile(typeMismatch(value, target).getMessage() + "; a file gives this time in "
                    + unit.name().toLowerCase(Locale.ROOT) + ", without a unit: write " + number);
        } catch (BadLiteral e) {
            throw typeMismatch(value, target);
        }
    }

    private static String list(Value value, String target) throws BadFile {
        if (!(value instanceof Value.Sequence(var items))) {
            throw typeMismatch(value, target + "[]string");
        }
        var elements = new ArrayList<String>();
        for (var item : items) {
            var element = string(item, target, false);
            if (element.contains(",") && target.contains(".allowed-")) {
                // Lists are joined with commas, so this name would be read as two allowed names.
                throw new BadFile("the allowed name " + GoStrconv.quote(element) + " contains a comma, expected none");
            }
            elements.add(element);
        }
        return String.join(",", elements);
    }

    private static String string(Value value, String target, boolean allowsAnyScalar) throws BadFile {
        if (value instanceof Value.Text(var text)) {
            return text;
        }
        if (allowsAnyScalar && value instanceof Value.Bool(boolean boolValue)) {
            return String.valueOf(boolValue);
        }
        if (allowsAnyScalar && value instanceof Value.Numeric(var text)) {
            return text;
        }
        throw typeMismatch(value, target + "string");
    }

    private static String amount(FlagSpec spec, Value value, String target, String type) throws BadFile {
        try {
            return number(value, target, type);
        } catch (BadFile e) {
            throw new BadFile(e.getMessage() + spec.unitHint());
        }
    }

    private static String number(Value value, String target, String type) throws BadFile {
        if (value instanceof Value.Numeric(var text)) {
            try {
                if (type.startsWith("uint")) {
                    FlagValues.parseUnsigned(text);
                } else {
                    FlagValues.parseSigned(text);
                }
                return text;
            } catch (BadLiteral _) {
                throw unmarshalError("number " + text, target + type);
            }
        }
        throw typeMismatch(value, target + type);
    }

    private static BadFile typeMismatch(Value value, String target) {
        var kind = switch (value) {
            case Value.Null() -> "null";
            case Value.Bool _ -> "bool";
            case Value.Numeric _ -> "number";
            case Value.Text _ -> "string";
            case Value.Sequence _ -> "array";
            case Value.Mapping _ -> "object";
        };
        return unmarshalError(kind, target);
    }

    private static BadFile unmarshalError(String actual, String target) {
        return new BadFile("error unmarshaling JSON: while decoding JSON: json: cannot unmarshal " + actual
                + " into Go " + target);
    }

    // Validation beyond types

    /// Validates the URL lists in etcd's order. Like etcd, the error for `advertise-client-urls` names
    /// `advertise-peer-urls`.
    private void setUrls(Map<String, String> flagValues) throws BadValue {
        for (var name : List.of(
                "listen-peer-urls",
                "listen-client-urls",
                "listen-client-http-urls",
                "initial-advertise-peer-urls",
                "advertise-client-urls",
                "listen-metrics-urls")) {
            var text = flagValues.remove(name);
            if (text == null || text.isEmpty()) {
                continue;
            }
            try {
                var _ = Url.parseList(text);
                flags.put(name, text);
            } catch (BadLiteral e) {
                var displayName = name.equals("advertise-client-urls") ? "advertise-peer-urls" : name;
                throw new BadValue(
                        "embed", "unexpected error setting up " + displayName + ": " + e.getMessage(), false);
            }
        }
        if ("".equals(flagValues.get("initial-cluster-state"))) {
            flagValues.remove("initial-cluster-state");
        }
    }

    private void setGates(@Nullable String text) throws BadFile {
        try {
            if (text != null) {
                flags.set(FeatureGate.FLAG, text);
            }
        } catch (BadLiteral e) {
            throw new BadFile(String.valueOf(e.getMessage()));
        }
    }

    private void setProxy(Map<String, String> proxyValues) throws BadValue {
        setChoice("discovery-fallback", proxyValues.remove("discovery-fallback"), "discovery-fallback flag");
        setChoice("proxy", proxyValues.remove("proxy"), "proxyFlag");
        proxyValues.forEach(flags::put);
    }

    private void setChoice(String name, @Nullable String text, String displayName) throws BadValue {
        if (text == null || text.isEmpty()) {
            return;
        }
        try {
            flags.set(name, text);
        } catch (BadLiteral e) {
            throw new BadValue("etcdmain", "unexpected error setting up " + displayName + ": " + e.getMessage(), true);
        }
    }
}
