package dev.cetera.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LimitsFileTest {
    private static List<Limit> parse(String text) throws IOException {
        return LimitsFile.parse(Path.of("limits.yml"), text);
    }

    @Test
    void eachMaxFieldIsParsedAsOneLimit() throws IOException {
        var limits = parse("""
                limits:
                  - prefix: /registry/events/
                    max-bytes: 200MiB        # live keys and values
                    max-keys: 100000
                  - user: batch
                    writes-per-second: 500
                    read-bytes-per-second: 1.5 MB
                  - {address: "0:0::1", prefix: "", writes-per-second: 0}
                """);

        assertThat(limits).map(Limit::max).containsExactly(200L << 20, 100_000L, 500L, 1_500_000L, 0L);
        assertThat(limits)
                .map(Limit::toString)
                .containsExactly(
                        "max-bytes 200MiB for prefix \"/registry/events/\"",
                        "max-keys 100000 for prefix \"/registry/events/\"",
                        "writes-per-second 500 for user \"batch\"",
                        "read-bytes-per-second 1.5 MB for user \"batch\"",
                        "writes-per-second 0 for address ::1");
        assertThat(parse("{\"limits\": []}")).isEmpty();
        assertThat(parse("limits: [{user: \"a\u00a0b\", writes-per-second: 1}]"))
                .map(limit -> limit.scope().user())
                .containsExactly("a\u00a0b");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ``                                                    | line 1: expected 'limits:' and a list
            limits:                                               | line 1: expected 'limits:' and a list
            limit: []                                             | line 1: expected 'limits:' and a list
            limits: [];other: 1                                   | line 2: expected nothing after
            limits: [];---;limits: []                             | line 2: expected nothing after
            limits:;- /a/                                         | line 2: expected an entry
            limits:;- prefix: /a/                                 | line 2: the entry needs one of max-bytes
            limits:;- max-keys: 1                                 | line 2: the entry needs one of prefix
            limits:;- prefix:;  max-keys: 1                       | line 2: prefix needs a single value
            limits:;- user: "";  writes-per-second: 1             | line 2: user needs a single value
            limits:;- prefix: [a, b]                              | line 2: prefix needs a single value
            limits:;- prefix: a;  maxkeys: 1                      | line 3: unknown field "maxkeys"
            limits:;- prefix: a;  prefix: b                       | line 3: prefix is given twice
            limits:;- prefix: a;  max-keys: -1                    | line 3: max-keys is "-1", expected a whole number
            limits:;- prefix: a;  max-keys: 1K                    | line 3: max-keys is "1K", expected a whole number
            limits:;- prefix: a;  max-bytes: 2 litres             | line 3: max-bytes is "2 litres", expected a size
            limits:;- prefix: a;  max-bytes: 1.000                | line 3: max-bytes is "1.000", expected a size
            limits:;- prefix: \u201c/a/\u201d;  max-keys: 1       | line 2: the name has a typographic quote
            limits:;- user: a\u00a0;  writes-per-second: 1        | line 2: the name has a typographic quote
            limits:;- user: a;  max-bytes: 1                      | line 3: max-bytes applies only to a prefix
            limits:;- address: 10.1;  writes-per-second: 1        | line 2: address is "10.1", expected an IP
            limits:;- address: localhost;  writes-per-second: 1   | line 2: address is "localhost", expected an IP
            limits:;- {prefix: a, max-keys: 1};- {prefix: a, max-keys: 2} | line 3: an earlier entry
            limits:;- prefix: a;   max-keys: 1                    | line 3: mapping values are not allowed
            """)
    void anInvalidFileIsRefusedWithLineAndReason(String text, String message) {
        assertThatThrownBy(() -> parse(text.replace(';', '\n')))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith("--limits-file limits.yml: " + message);
    }

    @ParameterizedTest
    @CsvSource({"/b/x,'',true", "/b,'',false", "/a,/b/,false", "/a,/b/0,true", "/a,ALL,true", "/c,ALL,false"})
    void rangeOverlapsAPrefixIfItCanContainOneOfItsKeys(String key, String end, boolean expected) {
        var scope = new Limit.Scope(ByteString.copyFromUtf8("/b/"), "", "");

        assertThat(scope.overlaps(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(end.replace("ALL", "\0"))))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void byteOrderMarkSelectsTheEncoding(String charset, @TempDir Path directory) throws IOException {
        var text = "limits:\r\n  - prefix: /dépôt/\r\n    max-keys: 1\r\n";
        var file = Files.writeString(directory.resolve("limits.yml"), "\uFEFF" + text, Charset.forName(charset));
        assertThat(LimitsFile.load(file)).isEqualTo(parse(text)).hasSize(1);
    }
}
