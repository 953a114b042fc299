package dev.cetera.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextFilesTest {
    @ParameterizedTest
    @ValueSource(strings = {"", "a", "ab", "dépôt \uD83D\uDE00\r\n"})
    void byteOrderMarkSelectsTheEncodingAndIsRemoved(String text) throws IOException {
        assertThat(TextFiles.decode(text.getBytes(UTF_8))).isEqualTo(text);
        for (var charset : new String[] {"UTF-8", "UTF-16LE", "UTF-16BE"}) {
            assertThat(TextFiles.decode(("\uFEFF" + text).getBytes(Charset.forName(charset))))
                    .as(charset)
                    .isEqualTo(text);
        }
    }

    /// Latin-1, truncated UTF-8, truncated UTF-16, and a lone surrogate.
    @ParameterizedTest
    @ValueSource(strings = {"64e970", "61c3", "fffe610062", "feffd83d0061"})
    void malformedTextIsAnErrorThatNamesTheFile(String hex, @TempDir Path directory) throws IOException {
        var file = Files.write(directory.resolve("file"), HexFormat.of().parseHex(hex));
        assertThatThrownBy(() -> TextFiles.read(file))
                .isInstanceOf(IOException.class)
                .hasMessage(file + " is neither UTF-8 nor UTF-16 with a byte order mark");
    }
}
