package dev.cetera.golang;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class GoStrconvTest {
    @Test
    void invalidIntegerFailsWithGoErrorText() {
        assertThatThrownBy(() -> GoStrconv.parseInt("zz", 16))
                .hasMessage("strconv.ParseInt: parsing \"zz\": invalid syntax");
        assertThatThrownBy(() -> GoStrconv.parseInt("99999999999999999999", 10))
                .hasMessage("strconv.ParseInt: parsing \"99999999999999999999\": value out of range");
        assertThat(GoStrconv.parseUint("ffffffffffffffff", 16)).isEqualTo(-1);
    }

    @Test
    void quoteEscapesInvalidUtf8AsHex() {
        assertThat(GoStrconv.quote(ByteString.copyFrom(new byte[] {'a', (byte) 0xff, 0, '"'})))
                .isEqualTo("\"a\\xff\\x00\\\"\"");
    }

    @Test
    void onlyLiteralsAcceptUnderscores() {
        assertThat(GoStrconv.parseUintLiteral("0x_f_f")).isEqualTo(255);
        assertThat(GoStrconv.parseIntLiteral("-9_223_372_036_854_775_808")).isEqualTo(Long.MIN_VALUE);
        assertThatThrownBy(() -> GoStrconv.parseInt("1_000", 0)).hasMessageEndingWith("invalid syntax");
        for (var text : new String[] {"_1", "1_", "1__0", "0_x1", "0x", "+1", ""}) {
            assertThatThrownBy(() -> GoStrconv.parseUintLiteral(text)).hasMessageEndingWith("invalid syntax");
        }
    }
}
