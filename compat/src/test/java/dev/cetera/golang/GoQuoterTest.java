package dev.cetera.golang;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.testkit.Seeds;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class GoQuoterTest {
    /// Bytes in hexadecimal, and Go's text for them. None continues another, so they can be joined in any order.
    private static final List<Map.Entry<String, String>> PIECES = List.of(
            Map.entry("61", "a"),
            Map.entry("20", " "),
            Map.entry("225c", "\\\"\\\\"),
            Map.entry("0708090a0b0c0d", "\\a\\b\\t\\n\\v\\f\\r"),
            Map.entry("001b7f", "\\x00\\x1b\\x7f"),
            Map.entry("c3a9", "é"),
            Map.entry("e282ac", "€"),
            Map.entry("f09f9880", "😀"),
            Map.entry("efbfbd", "\ufffd"),
            Map.entry("c285c2a0", "\\u0085\\u00a0"),
            Map.entry("e280a8", "\\u2028"),
            Map.entry("f48fbfbf", "\\U0010ffff"),
            Map.entry("ff80", "\\xff\\x80"),
            // Truncated, too long, a surrogate, and beyond the last code point.
            Map.entry("c3", "\\xc3"),
            Map.entry("f09f98", "\\xf0\\x9f\\x98"),
            Map.entry("c0afe09fbff08fbfbf", "\\xc0\\xaf\\xe0\\x9f\\xbf\\xf0\\x8f\\xbf\\xbf"),
            Map.entry("eda080", "\\xed\\xa0\\x80"),
            Map.entry("f4908080", "\\xf4\\x90\\x80\\x80"));

    @Test
    void anySequenceOfPiecesIsQuotedAlsoAcrossTheEndOfAPart() {
        Seeds.forEach(300, seed -> {
            var random = new Random(seed * 7919);
            var hex = new StringBuilder();
            var expected = new StringBuilder("\"");
            int length = seed % 2 == 0 ? random.nextInt(12) : 8192 * (1 + random.nextInt(3)) - random.nextInt(8);
            while (hex.length() < 2 * length) {
                var piece = PIECES.get(random.nextInt(PIECES.size()));
                hex.append(piece.getKey());
                expected.append(piece.getValue());
            }

            assertThat(GoStrconv.quote(ByteString.copyFrom(HexFormat.of().parseHex(hex))))
                    .isEqualTo(expected + "\"");
        });
    }

    @Test
    void theLongestEscapesFitTheBuffer() {
        assertThat(GoStrconv.quote(ByteString.copyFrom(new byte[20_000])))
                .isEqualTo('"' + "\\x00".repeat(20_000) + '"');
        var last = ByteString.copyFrom("\0".repeat(8191) + Character.toString(0x10ffff), UTF_8);
        assertThat(GoStrconv.quote(last)).endsWith("\\x00\\U0010ffff\"");
    }
}
