package dev.cetera.golang;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class GoJsonTest {
    private static String quoted(String text) {
        return GoJson.quote(new StringBuilder(), text).toString();
    }

    @Test
    void stringsAreEscapedAsGoDoes() {
        assertThat(quoted("")).isEqualTo("\"\"");
        assertThat(quoted("a\"b\\c/d")).isEqualTo("\"a\\\"b\\\\c/d\"");
        assertThat(quoted("<a>&'=")).isEqualTo("\"\\u003ca\\u003e\\u0026'=\"");
        assertThat(quoted("\n\r\t\b\f\u0000\u001f\u007f")).isEqualTo("\"\\n\\r\\t\\u0008\\u000c\\u0000\\u001f\u007f\"");
        assertThat(quoted("\u2028\u2029\u2030")).isEqualTo("\"\\u2028\\u2029\u2030\"");
        assertThat(quoted("é😀")).isEqualTo("\"é😀\"");
        assertThat(quoted("\ud83dx\ude00")).isEqualTo("\"\\ufffdx\\ufffd\"");
    }
}
