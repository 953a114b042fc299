package dev.cetera.prometheus;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The samples of a member's `/metrics`, parsed from Prometheus' text format. Immutable.
public record MemberMetrics(List<Sample> samples) {
    private static final Pattern LINE =
            Pattern.compile("(\\w+)(\\{.*})? (-?\\d+(?:\\.\\d+)?(?:[eE][-+]?\\d+)?)(?: \\d+)?");

    /// One line of the text format.
    ///
    /// @param labels as written, including the braces; empty if there are none
    public record Sample(String name, String labels, double value) {
        /// Returns empty for a comment, a malformed line, `NaN` and `Inf`.
        public static Optional<Sample> parse(String line) {
            var match = LINE.matcher(line);
            if (!match.matches()) {
                return Optional.empty();
            }
            var labels = Objects.requireNonNullElse(match.group(2), "");
            double value = Double.parseDouble(match.group(3));
            return Double.isFinite(value) ? Optional.of(new Sample(match.group(1), labels, value)) : Optional.empty();
        }
    }

    /// Parses the samples whose names start with one of the prefixes.
    public static MemberMetrics parse(String text, String... prefixes) {
        return new MemberMetrics(text.lines()
                .filter(line -> Stream.of(prefixes).anyMatch(line::startsWith))
                .flatMap(line -> Sample.parse(line).stream())
                .toList());
    }

    /// Returns the value of the first of these series that exists. A series is a name followed by its labels.
    public OptionalLong value(String... series) {
        return Stream.of(series)
                .flatMap(seriesName ->
                        samples.stream().filter(sample -> seriesName.equals(sample.name() + sample.labels())))
                .mapToLong(sample -> (long) sample.value())
                .findFirst();
    }

    /// Returns the label's value in each sample of a metric that has this label only.
    public List<String> labelValues(String name, String label) {
        var pattern = Pattern.compile("^" + name + "\\{" + label + "=\"(.*)\"}");
        return samples.stream()
                .flatMap(sample ->
                        pattern.matcher(sample.name() + sample.labels()).results())
                .map(match -> match.group(1))
                .toList();
    }

    /// Returns the member ID from `etcd_server_id`, or 0 if that metric is missing.
    public long memberId() {
        return labelValues("etcd_server_id", "server_id").stream()
                .filter(id -> id.matches("\\p{XDigit}{1,16}"))
                .mapToLong(id -> Long.parseUnsignedLong(id, 16))
                .findFirst()
                .orElse(0);
    }

    public boolean isCetera() {
        return samples.stream().anyMatch(sample -> sample.name().startsWith("cetera_"));
    }
}
