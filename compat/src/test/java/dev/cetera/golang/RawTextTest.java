package dev.cetera.golang;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RawTextTest {
    @Test
    void whateverWasTypedComesBack() {
        for (long seed = 0; seed < 10_000; seed++) {
            var bytes = new byte[8];
            new Random(seed).nextBytes(bytes);
            var typed = ByteString.copyFrom(bytes).concat(ByteString.copyFromUtf8("aä€😀"));
            assertThat(RawText.bytes(RawText.of(typed))).as("seed " + seed).isEqualTo(typed);
        }
    }

    @Test
    void onlyWhatIsNoTextLooksDifferent() {
        var typed = ByteString.copyFromUtf8("aä€😀");
        assertThat(RawText.of(typed)).isEqualTo("aä€😀");
        assertThat(RawText.text(RawText.ofLatin1("caf\u00e9"))).isEqualTo("caf\ufffd");
    }
}
