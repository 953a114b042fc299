package dev.cetera.golang;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GoCsvTest {
    @Test
    void quotesAreRemovedAndEmptyFieldsStay() {
        assertThat(GoCsv.split(",\"a,b\", c ,\"d\"\"e\",")).containsExactly("", "a,b", "c", "d\"e", "");
    }

    @Test
    void misplacedQuotesStay() {
        assertThat(GoCsv.split("a\"b,\"c\"d,\"e")).containsExactly("a\"b", "\"c\"d", "\"e");
    }

    @Test
    void aLineBreakEndsTheListUnlessItIsNextToAComma() {
        assertThat(GoCsv.split("a,\nb\n,c\r\nd,e")).containsExactly("a", "b", "c");
    }
}
