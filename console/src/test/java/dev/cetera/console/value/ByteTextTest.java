package dev.cetera.console.value;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Key;
import dev.cetera.testkit.Seeds;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ByteTextTest {
    @Test
    void everyKeyRoundTripsThroughItsText() {
        for (long seed : Seeds.of(1)) {
            var random = new Random(seed);
            byte[] alphabet = {'\\', 'x', '4', '1', '/', 0, '\n', (byte) 0xc3, (byte) 0xa9, (byte) 0xff, (byte) 0xed};
            for (int i = 0; i < 20_000; i++) {
                var bytes = new byte[random.nextInt(8)];
                for (int j = 0; j < bytes.length; j++) {
                    bytes[j] = alphabet[random.nextInt(alphabet.length)];
                }
                assertThat(ByteText.parseKey(ByteText.of(Key.of(bytes))).bytes())
                        .isEqualTo(bytes);
            }
        }
    }

    @Test
    void invisibleCharactersAndMalformedBytesAreEscaped() {
        var key = Key.of("é\\\n\033" + Character.toString(0x202e)).plus(Key.of(new byte[] {(byte) 0xff}));
        assertThat(ByteText.of(key)).isEqualTo("é\\\\\\x0a\\x1b\\xe2\\x80\\xae\\xff");
        assertThat(ByteText.ofValue(key.bytes())).isEqualTo("é\\\n\\x1b\\xe2\\x80\\xae\\xff");
    }

    @Test
    void textThatAnEditorWouldChangeIsNotPlain() {
        assertThat(ByteText.isPlain("a\tb\né\\x00".getBytes(UTF_8))).isTrue();
        assertThat(ByteText.isPlain("a\r\n".getBytes(UTF_8))).isFalse();
        assertThat(ByteText.isPlain(new byte[] {(byte) 0xc3})).isFalse();
    }
}
