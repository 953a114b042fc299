package dev.cetera.console.value;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SyntaxTest {
    @Test
    void theExtensionOrTheStartOfTheTextSuggestsTheSyntax() {
        assertThat(Syntax.guess("a.yml", "{a: 1}")).isEqualTo(Syntax.YAML);
        assertThat(Syntax.guess("a.json", "text")).isEqualTo(Syntax.JSON);
        assertThat(Syntax.guess("a", " [1,")).isEqualTo(Syntax.JSON);
        assertThat(Syntax.guess("a", "# comment\nname: x")).isEqualTo(Syntax.YAML);
        for (var text : List.of("", "plain text", "[main]\na=1", "http://host:80")) {
            assertThat(Syntax.guess("a", text)).as(text).isNull();
        }
    }

    @Test
    void jsonIsCheckedStrictly() {
        assertThat(Syntax.JSON.findError("{\"a\": [1e999, null, \"\\n\"]}\n")).isNull();
        for (var text : List.of("", "{a: 1}", "[1,]", "{} {}", "[\"\n\"]", "[\"\\q\"]", "[01]", "[".repeat(100_000))) {
            assertThat(Syntax.JSON.findError(text)).contains("near line").doesNotContain("JsonReader", "http");
        }
        assertThat(Syntax.JSON.findError("{\n\"a\": 1\n\"b\": 2}")).contains("line 3");
    }

    @Test
    void aBrokenYamlEscapeIsASyntaxError() {
        assertThat(Syntax.YAML.findError("a: \"\\x")).isEqualTo("invalid escape sequence");
        assertThat(Syntax.YAML.findError("a: \"\\Uffffffff\"")).isNotNull();
    }

    @Test
    void yamlMayHaveTagsAliasesAndSeveralDocuments() {
        assertThat(Syntax.YAML.findError("a: !Ref x\nb: &b [*b]\n---\na: 1\n")).isNull();
        assertThat(Syntax.YAML.findError("a: 1\n b: 2")).contains("line 2");
        assertThat(Syntax.YAML.findError("a: 1\n---\n- b: 1\n  b: 2")).contains("repeated key near line 4");
        assertThat(Syntax.YAML.findError("a: *missing")).contains("undefined alias");
        assertThat(Syntax.YAML.findError("[".repeat(100_000))).contains("nesting limit");
    }
}
