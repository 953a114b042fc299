package dev.cetera.ctl.doctor;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// The samples of a member's `/metrics`, by name with labels. Immutable.
record Metrics(Map<String, Double> samples) {
    static final Metrics NONE = new Metrics(Map.of());

    private static final Pattern SAMPLE =
            Pattern.compile("((?:etcd|cetera)_.*) (-?\\d+(?:\\.\\d+)?(?:[eE][-+]?\\d+)?)");

    static Metrics parse(String text) {
        var samples = new HashMap<String, Double>();
        text.lines().map(SAMPLE::matcher).forEach(line -> {
            if (line.matches()) {
                samples.put(line.group(1), Double.parseDouble(line.group(2)));
            }
        });
        return new Metrics(Map.copyOf(samples));
    }

    /// Returns the value of the first of these samples that exists.
    OptionalLong value(String... names) {
        for (var name : names) {
            var value = samples.get(name);
            if (value != null) {
                return OptionalLong.of(value.longValue());
            }
        }
        return OptionalLong.empty();
    }

    /// Returns the member ID from `etcd_server_id`, or 0 if that metric is missing.
    long memberId() {
        var label = Pattern.compile("etcd_server_id\\{server_id=\"(\\p{XDigit}{1,16})\"}");
        for (var name : samples.keySet()) {
            var match = label.matcher(name);
            if (match.matches()) {
                return Long.parseUnsignedLong(match.group(1), 16);
            }
        }
        return 0;
    }

    boolean isCetera() {
        return samples.keySet().stream().anyMatch(name -> name.startsWith("cetera_"));
    }
}
