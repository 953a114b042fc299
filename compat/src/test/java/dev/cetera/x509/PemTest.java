package dev.cetera.x509;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PemTest {
    private static final List<UnaryOperator<String>> READ_FORMS = List.of(
            text -> text,
            text -> "\uFEFF" + text,
            text -> text.indent(4),
            text -> text.replaceAll("(?m)^", "\u00a0\t"),
            text -> text.replace("\n", " \r\n"),
            text -> text.replace("\n", "\r"),
            text -> text.replace("\n", " "),
            String::strip,
            text -> "\"" + text.strip() + "\"\n",
            text -> "# Issuer: a CA\n" + text,
            text -> text.replaceFirst("\n", "\nComment: a header\n\n"));

    private static final List<UnaryOperator<String>> COMMENTED_FORMS = List.of(
            text -> "#" + text,
            text -> "  # " + text,
            text -> "\uFEFF# " + text,
            text -> "# " + text.replace("\n", " ") + "\n",
            text -> "# " + (text + text).replace("\n", "") + "\n",
            text -> text.replaceAll("(?m)^", "# "));

    private static String block(String type) {
        return new Pem(type, new byte[100]).text();
    }

    @Test
    void bundleYieldsExactlyTheBlocksThatAreNotCommentedOut() {
        for (int seed = 0; seed < 300; seed++) {
            var random = new Random(seed);
            var bundle = new StringBuilder();
            var expected = new ArrayList<String>();
            for (int i = 0; i < 6; i++) {
                boolean isRead = random.nextBoolean();
                var forms = isRead ? READ_FORMS : COMMENTED_FORMS;
                var text = forms.get(random.nextInt(forms.size())).apply(block("T" + i));
                bundle.append(text);
                if (isRead) {
                    expected.add(block("T" + i));
                }
            }
            var bytes =
                    random.nextBoolean() ? bundle.toString().getBytes(UTF_8) : ("\uFEFF" + bundle).getBytes(UTF_16LE);

            assertThat(Pem.blocks(bytes)).as("seed %d", seed).map(Pem::text).isEqualTo(expected);
            assertThat(Pem.skippedLines(bytes)).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    void joinedFilesMayDifferInTheirEncoding() {
        var charsets = List.of(UTF_8, UTF_16LE, UTF_16BE);
        for (int seed = 0; seed < 200; seed++) {
            var random = new Random(seed * 7919L);
            var file = new ByteArrayOutputStream();
            for (var type : List.of("A", "B", "C")) {
                var charset = charsets.get(random.nextInt(charsets.size()));
                var text = "# Autorité 证书\n" + block(type) + "\n".repeat(random.nextInt(2));
                file.writeBytes(((charset.equals(UTF_8) ? "" : "\uFEFF") + text).getBytes(charset));
            }
            assertThat(Pem.blocks(file.toByteArray()))
                    .as("seed %d", seed)
                    .map(Pem::type)
                    .containsExactly("A", "B", "C");
        }
    }

    @Test
    void commentMayHaveAnyEncoding() {
        assertThat(Pem.blocks(("# Autorité\n" + block("A")).getBytes(ISO_8859_1)))
                .map(Pem::type)
                .containsExactly("A");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "// -----BEGIN B-----\nAQID\n-----END B-----",
                "retired: -----BEGIN B-----\nAQID\n-----END B-----",
                "'-----BEGIN B-----\nAQID\n-----END B-----",
                "-----BEGIN B-----\nAQID\n# retired: -----END B-----",
                "-----BEGIN B-----\\nAQID\\n-----END B-----",
                "\u2014\u2013BEGIN B\u2014\u2013\nAQID\n\u2014\u2013END B\u2014\u2013",
                "AQID -----END B-----",
                "-----BEGIN B-----\nAQ"
            })
    void otherSkippedBlockIsReportedByItsLine(String skipped) {
        var bytes = (block("A") + skipped + "\n" + block("C")).getBytes(UTF_8);

        assertThat(Pem.blocks(bytes)).map(Pem::type).containsExactly("A", "C");
        assertThat(Pem.skippedLines(bytes)).containsExactly(6);
    }
}
