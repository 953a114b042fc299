package dev.cetera.lab.fuzz;

import static dev.cetera.lab.fuzz.Oracle.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cetera.golang.GoBase64;
import dev.cetera.golang.GoDuration;
import dev.cetera.golang.GoStrconv;
import dev.cetera.golang.RawText;
import dev.cetera.prometheus.MemberMetrics;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Fuzz targets for small text formats: `/metrics` and Go's scalar values. Stateless.
final class TextTargets {
    private TextTargets() {}

    /// Returns a target for a member's `/metrics`. Every sample must parse again after it is printed.
    static FuzzTarget metrics() {
        var seed = """
                # TYPE etcd_server_id gauge
                etcd_server_id{server_id="8e9e05c52164694d"} 1
                cetera_heap_bytes 1.5e+09 1700000000
                etcd_disk_seconds_bucket{le="+Inf",path="a\\"} b"} -3
                go_gc_duration_seconds NaN
                """;
        return FuzzTarget.of("metrics", List.of(seed.getBytes(UTF_8)), Set.of(), input -> {
            var metrics = MemberMetrics.parse(new String(input, UTF_8), "");
            for (var sample : metrics.samples()) {
                var printed = sample.name() + sample.labels() + " " + sample.value();
                require(MemberMetrics.Sample.parse(printed).equals(Optional.of(sample)), "a printed sample changed");
            }
            return metrics.samples().size() + " samples of member " + Long.toHexString(metrics.memberId());
        });
    }

    /// Returns a target that parses its input as a duration, an integer and Base64, and carries it in strings.
    static FuzzTarget goValues() {
        var seeds = Stream.of("-1h2m3.5s4µs", "2562047h47m16.854775807s", "-9223372036854775808", "0x_fF", "YW\nI=")
                .map(text -> text.getBytes(UTF_8))
                .toList();
        return FuzzTarget.of("go-values", seeds, Set.of(), TextTargets::readGoValue);
    }

    private static String readGoValue(byte[] input) {
        var bytes = ByteString.copyFrom(input);
        var text = RawText.of(bytes);
        require(RawText.bytes(text).equals(bytes), "raw text changed");

        var nanos = tryParse(() -> GoDuration.parseNanos(text));
        nanos.ifPresent(
                value -> require(GoDuration.parseNanos(GoDuration.format(value)) == value, "a duration changed"));

        var decimal = Optional.of(text)
                .filter(digits -> digits.matches("[-+]?0*+[0-9]{1,19}|[-+]?0++"))
                .map(BigInteger::new)
                .filter(number -> number.bitLength() < Long.SIZE)
                .map(BigInteger::longValueExact);
        require(tryParse(() -> GoStrconv.parseInt(text, 10)).equals(decimal), "BigInteger reads another number");

        // Go ignores line ends and, unlike the JDK, requires padding.
        var withoutLineEnds = text.replaceAll("[\r\n]", "");
        var expected = tryParse(() -> Base64.getDecoder().decode(withoutLineEnds))
                .filter(_ -> withoutLineEnds.length() % 4 == 0);
        var decoded = tryParse(() -> GoBase64.decode(text));
        require(Arrays.equals(decoded.orElse(null), expected.orElse(null)), "the JDK reads other Base64");
        return "duration " + nanos + ", literal " + tryParse(() -> GoStrconv.parseIntLiteral(text));
    }

    private static <T> Optional<T> tryParse(Supplier<T> parser) {
        try {
            return Optional.of(parser.get());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
