package dev.cetera.tracing;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.logs.Log;
import java.net.URLDecoder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// Reads the collector's address and OpenTelemetry's standard variables. Immutable.
record OtelSettings(Map<String, String> environment) {
    private static final Log LOG = Log.of("tracing");
    private static final Pattern ADDRESS =
            Pattern.compile("(?:dns:///)?((?:[\\w.-]+|\\[[\\p{XDigit}:.]+])(?::\\d{1,5})?)");

    /// Returns the collector's URL.
    ///
    /// @throws IllegalArgumentException unless the address is a host and port, optionally after `dns:///`
    static String endpoint(String address) {
        var parts = ADDRESS.matcher(address);
        if (!parts.matches()) {
            throw new IllegalArgumentException("not HOST:PORT");
        }
        return "http://" + parts.group(1);
    }

    Map<String, String> resourceAttributes() {
        return parsePairs("OTEL_RESOURCE_ATTRIBUTES", ".+", "(?s).*");
    }

    /// Returns the headers of an export. The variable for traces replaces the general one.
    Map<String, String> headers() {
        var tracesVariable = "OTEL_EXPORTER_OTLP_TRACES_HEADERS";
        var name =
                environment.getOrDefault(tracesVariable, "").isBlank() ? "OTEL_EXPORTER_OTLP_HEADERS" : tracesVariable;
        return parsePairs(name, "[\\w.-]+(?<!-bin)", "[ -~]*");
    }

    /// Parses `key=value,...` with percent-encoded values. An invalid entry is logged by its position, because it may
    /// hold a token.
    private Map<String, String> parsePairs(String variable, String keyPattern, String valuePattern) {
        var pairs = new LinkedHashMap<String, String>();
        var entries = environment.getOrDefault(variable, "").split(",", -1);
        for (int i = 0; i < entries.length; i++) {
            if (entries[i].isBlank()) {
                continue;
            }
            var parts = entries[i].split("=", 2);
            try {
                var value = URLDecoder.decode(parts[parts.length - 1].strip().replace("+", "%2B"), UTF_8);
                if (parts.length == 2 && parts[0].strip().matches(keyPattern) && value.matches(valuePattern)) {
                    pairs.put(parts[0].strip(), value);
                    continue;
                }
            } catch (IllegalArgumentException _) {
                // Logged below.
            }
            LOG.warning("ignoring entry " + (i + 1) + " of " + variable
                    + ": expected KEY=VALUE with a percent-encoded value");
        }
        return pairs;
    }
}
