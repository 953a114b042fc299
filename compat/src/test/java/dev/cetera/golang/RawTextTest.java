package dev.cetera.golang;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.testkit.Seeds;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RawTextTest {
    @Test
    void arbitraryBytesRoundTrip() {
        for (long seed : Seeds.range(0, 10_000)) {
            var bytes = new byte[8];
            new Random(seed).nextBytes(bytes);
            var input = ByteString.copyFrom(bytes).concat(ByteString.copyFromUtf8("aä€😀"));
            assertThat(RawText.bytes(RawText.of(input))).as("seed " + seed).isEqualTo(input);
        }
    }

    @Test
    void onlyInvalidUtf8IsReplacedForDisplay() {
        var input = ByteString.copyFromUtf8("aä€😀");
        assertThat(RawText.of(input)).isEqualTo("aä€😀");
        assertThat(RawText.toDisplayString(RawText.ofLatin1("caf\u00e9"))).isEqualTo("caf\ufffd");
    }

    @Test
    void textIsValidExactlyIfItsBytesAre() {
        for (var hex : new String[] {"", "61", "f09f9880", "efbfbd", "61fc", "f09f", "edb280"}) {
            var bytes = ByteString.fromHex(hex);
            assertThat(RawText.isValidUtf8(RawText.of(bytes))).as(hex).isEqualTo(bytes.isValidUtf8());
        }
    }

    @Test
    void textsSortByTheirBytes() {
        var pieces = Stream.of("61", "00", "c3a9", "efbfbf", "ee8080", "f09f9880", "ed9fbf", "c3", "80", "f09f", "ff")
                .map(ByteString::fromHex)
                .toList();
        var texts = pieces.stream().flatMap(a -> pieces.stream().map(a::concat)).toList();
        for (var a : texts) {
            for (var b : texts) {
                assertThat(Integer.signum(RawText.compare(RawText.of(a), RawText.of(b))))
                        .isEqualTo(Integer.signum(Arrays.compareUnsigned(a.toByteArray(), b.toByteArray())));
            }
        }
    }
}
