package dev.cetera.console.value;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class JsonLayoutTest {
    @Test
    void onlyWhiteSpaceBetweenTokensChanges() {
        var compact = "{\"a\":[12345678901234567890.10,{},[]],\"a\":\"\\u0041 \\\", {\\\\\"}\n";
        var indented = """
                {
                  "a": [
                    12345678901234567890.10,
                    {},
                    []
                  ],
                  "a": "\\u0041 \\", {\\\\"
                }
                """;
        assertThat(JsonLayout.indent(compact)).isEqualTo(indented);
        assertThat(JsonLayout.compact(indented)).isEqualTo(compact);
    }

    @Test
    void invalidMultilineOrOversizedJsonIsNotIndented() {
        for (var text : List.of(
                "{ \"a", "{\n\"a\":1}", "12", "{}", "[".repeat(99) + "1,".repeat(20_000) + "1" + "]".repeat(99))) {
            assertThat(JsonLayout.indent(text)).isNull();
        }
        assertThat(JsonLayout.compact("{ \"a")).isEqualTo("{ \"a");
    }
}
