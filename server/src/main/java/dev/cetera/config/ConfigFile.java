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
    private static final Set<String> PROXY = Set.of(
            "proxy",
            "discovery-fallback",
            "proxy-failure-wait",
            "proxy-refresh-interval",
            "proxy-dial-timeout",
            "proxy-write-timeout",
            "proxy-read-timeout");

    private static final String RETENTION = "auto-compaction-retention";
    /// String keys that need no quotes. The retention is a number of hours in etcd 3.2.
    private static final Set<String> NUMBER_OR_STRING =
            Set.of(RETENTION, "initial-cluster-release", "auto-upgrade-release");

    private static final String OUTER = "configYAML";
    private static final String PROXY_OUTER = "configProxy";

    private final Flags flags;
    private final Map<String, FlagSpec> known = new HashMap<>();
    private final List<String> unknownKeys = new ArrayList<>();
    private boolean unquotedRetention;

    private ConfigFile(Flags flags) {
        this.flags = flags;
        for (var spec : flags.known()) {
            known.put(spec.name(), spec);
        }
        for (var prefix : List.of("", "peer-")) {
            TLS_KEYS.forEach(key -> known.remove(prefix + key));
        }
        known.put("experimental-snapshot-catch-up-entries", flags.spec("experimental-snapshot-catchup-entries"));
        known.remove("config-file");
        known.remove("version");
        known.values().removeIf(spec -> spec.kind() == Kind.RETIRED);
    }

    private static Section section(String type, String prefix, Map<String, Section> sections, String... keys) {
        var names = new HashMap<String, String>();
        for (var key : keys) {
            names.put(key, prefix + key);
        }
        return new Section(type, names, sections);
    }

    private static Section tlsSection(String prefix, String side) {
        var names = new HashMap<String, String>();
        TLS_KEYS.forEach(key -> names.put(key, prefix + key));
        names.put("client-cert-file", prefix + "client-cert-file");
        names.put("client-key-file", prefix + "client-key-file");
        names.put("allowed-cn", side + "cert-allowed-cn");
        names.put("allowed-hostname", side + "cert-allowed-hostname");
        if (!prefix.isEmpty()) {
            names.put("skip-client-san-verification", "peer-skip-client-san-verification");
        }
        return new Section("embed.securityConfig", names, Map.of());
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
        if (!(document instanceof Value.Fields(var all))) {
            throw typeMismatch(document, "value of type embed.configYAML");
        }
        var texts = new TreeMap<String, String>();
        var proxy = new TreeMap<String, String>();
        // Go's decoder visits the keys in sorted order.
        for (var entry : new TreeMap<>(all).entrySet()) {
            var key = entry.getKey().toLowerCase(Locale.ROOT);
            var section = SECTIONS.get(key);
            var spec = known.get(key);
            if (entry.getValue() instanceof Value.Null && (section != null || spec != null)) {
                continue;
            }
            if (section != null) {
                readSection(OUTER, key, section, entry.getValue(), texts);
            } else if (spec == null) {
                unknownKeys.add(entry.getKey());
            } else if (!PROXY.contains(key)) {
                texts.put(spec.name(), text(spec, OUTER, key, entry.getValue()));
                unquotedRetention |= key.equals(RETENTION) && entry.getValue() instanceof Value.Numeric;
            }
        }
        for (var entry : new TreeMap<>(all).entrySet()) {
            var key = entry.getKey().toLowerCase(Locale.ROOT);
            if (PROXY.contains(key) && !(entry.getValue() instanceof Value.Null)) {
                var spec = flags.spec(key);
                proxy.put(key, text(spec, PROXY_OUTER, key, entry.getValue()));
            }
        }
        if (all.get(RETENTION) instanceof Value.Numeric) {
            texts.putIfAbsent("auto-compaction-mode", "periodic");
        }
        setUrls(texts);
        setGates(texts.remove(FeatureGate.FLAG));
        for (var name : List.of("initial-cluster-release", "auto-upgrade-release", "v2-deprecation")) {
            setChoice(name, texts.remove(name), name);
        }
        texts.forEach(flags::put);
        setProxy(proxy);
    }

    private void readSection(String outer, String path, Section section, Value value, Map<String, String> texts)
            throws BadFile {
        if (!(value instanceof Value.Fields(var all))) {
            throw typeMismatch(value, "struct field " + outer + "." + path + " of type " + section.type());
        }
        var inner = section.type().substring(section.type().indexOf('.') + 1);
        for (var entry : new TreeMap<>(all).entrySet()) {
            var key = entry.getKey().toLowerCase(Locale.ROOT);
            var flag = section.keys().get(key);
            var nested = section.sections().get(key);
            boolean present = !(entry.getValue() instanceof Value.Null);
            if (flag == null && nested == null) {
                unknownKeys.add(path + "." + entry.getKey());
            } else if (present && flag != null) {
                texts.put(flag, text(flags.spec(flag), inner, path + "." + key, entry.getValue()));
            } else if (present && nested != null) {
                readSection(inner, path + "." + key, nested, entry.getValue(), texts);
            }
        }
    }

    /// Converts a value to the flag's text syntax.
    private static String text(FlagSpec spec, String outer, String key, Value value) throws BadFile {
        var where = "struct field " + outer + "." + key + " of type ";
        boolean proxy = outer.equals(PROXY_OUTER);
        if (NUMBER_OR_STRING.contains(key) && value instanceof Value.Numeric(var number)) {
            return number;
        }
        if (key.equals("log-output") && value instanceof Value.Items) {
            return list(value, where); // a string up to etcd 3.3, a sequence in 3.4
        }
        return switch (spec.kind()) {
            case STRING, URLS, CHOICE, GATES, RETIRED -> string(value, where, proxy);
            // Top-level keys that exist only in Cetera also accept the flag's comma-separated syntax.
            case LIST ->
                key.contains("cert-allowed-") && value instanceof Value.Text(var text) ? text : list(value, where);
            case BOOL -> {
                if (value instanceof Value.Bool(boolean on)) {
                    yield String.valueOf(on);
                }
                throw typeMismatch(value, where + "bool");
            }
            case UINT -> {
                if (List.of("heartbeat-interval", "election-timeout").contains(spec.name())) {
                    rejectUnit(value, where + "uint", TimeUnit.MILLISECONDS);
                }
                yield number(value, where, spec.name().equals("snapshot-count") ? "uint64" : "uint");
            }
            case INT64 -> number(value, where, "int64");
            case DURATION -> {
                rejectUnit(value, where + "time.Duration", TimeUnit.NANOSECONDS);
                yield number(value, where, "time.Duration") + "ns";
            }
        };
    }

    /// Rejects a duration with a unit, appending the equivalent plain number to etcd's error. Accepting the unit
    /// would allow files that etcd rejects after a rollback.
    private static void rejectUnit(Value value, String where, TimeUnit unit) throws BadFile {
        if (!(value instanceof Value.Text(var text))) {
            return;
        }
        try {
            long number = unit.convert(FlagValues.durationNanos(text), TimeUnit.NANOSECONDS);
            throw new BadFile(typeMismatch(value, where).getMessage() + "; a file gives this time in "
                    + unit.name().toLowerCase(Locale.ROOT) + ", without a unit: write " + number);
        } catch (BadLiteral notADuration) {
            throw typeMismatch(value, where);
        }
    }

    private static String list(Value value, String where) throws BadFile {
        if (!(value instanceof Value.Items(var items))) {
            throw typeMismatch(value, where + "[]string");
        }
        var elements = new ArrayList<String>();
        for (var item : items) {
            var element = string(item, where, false);
            if (element.contains(",") && where.contains(".allowed-")) {
                // Lists are joined with commas, so this name would be read as two allowed names.
                throw new BadFile("the allowed name " + GoStrconv.quote(element) + " contains a comma, expected none");
            }
            elements.add(element);
        }
        return String.join(",", elements);
    }

    private static String string(Value value, String where, boolean anyScalar) throws BadFile {
        if (value instanceof Value.Text(var text)) {
            return text;
        }
        if (anyScalar && value instanceof Value.Bool(boolean on)) {
            return String.valueOf(on);
        }
        if (anyScalar && value instanceof Value.Numeric(var text)) {
            return text;
        }
        throw typeMismatch(value, where + "string");
    }

    private static String number(Value value, String where, String type) throws BadFile {
        if (value instanceof Value.Numeric(var text)) {
            try {
                if (type.startsWith("uint")) {
                    FlagValues.unsigned(text);
                } else {
                    FlagValues.signed(text);
                }
                return text;
            } catch (BadLiteral _) {
                throw unmarshalError("number " + text, where + type);
            }
        }
        throw typeMismatch(value, where + type);
    }

    private static BadFile typeMismatch(Value value, String where) {
        var kind = switch (value) {
            case Value.Null() -> "null";
            case Value.Bool _ -> "bool";
            case Value.Numeric _ -> "number";
            case Value.Text _ -> "string";
            case Value.Items _ -> "array";
            case Value.Fields _ -> "object";
        };
        return unmarshalError(kind, where);
    }

    private static BadFile unmarshalError(String what, String where) {
        return new BadFile(
                "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal " + what + " into Go " + where);
    }

    // Validation beyond types

    /// Validates the URL lists in etcd's order. Like etcd, the error for `advertise-client-urls` names
    /// `advertise-peer-urls`.
    private void setUrls(Map<String, String> texts) throws BadValue {
        for (var name : List.of(
                "listen-peer-urls",
                "listen-client-urls",
                "listen-client-http-urls",
                "initial-advertise-peer-urls",
                "advertise-client-urls",
                "listen-metrics-urls")) {
            var text = texts.remove(name);
            if (text == null || text.isEmpty()) {
                continue;
            }
            try {
                var _ = Url.list(text);
                flags.put(name, text);
            } catch (BadLiteral bad) {
                var shown = name.equals("advertise-client-urls") ? "advertise-peer-urls" : name;
                throw new BadValue("embed", "unexpected error setting up " + shown + ": " + bad.getMessage(), false);
            }
        }
        if ("".equals(texts.get("initial-cluster-state"))) {
            texts.remove("initial-cluster-state");
        }
    }

    private void setGates(@Nullable String text) throws BadFile {
        try {
            if (text != null) {
                flags.set(FeatureGate.FLAG, text);
            }
        } catch (BadLiteral bad) {
            throw new BadFile(String.valueOf(bad.getMessage()));
        }
    }

    private void setProxy(Map<String, String> proxy) throws BadValue {
        setChoice("discovery-fallback", proxy.remove("discovery-fallback"), "discovery-fallback flag");
        setChoice("proxy", proxy.remove("proxy"), "proxyFlag");
        proxy.forEach(flags::put);
    }

    private void setChoice(String name, @Nullable String text, String shown) throws BadValue {
        if (text == null || text.isEmpty()) {
            return;
        }
        try {
            flags.set(name, text);
        } catch (BadLiteral bad) {
            throw new BadValue("etcdmain", "unexpected error setting up " + shown + ": " + bad.getMessage(), true);
        }
    }
}
