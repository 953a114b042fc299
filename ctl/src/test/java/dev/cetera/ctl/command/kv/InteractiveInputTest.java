package dev.cetera.ctl.command.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.Compare;
import dev.cetera.ctl.session.CommandException;
import java.util.List;
import org.junit.jupiter.api.Test;

class InteractiveInputTest {
    @Test
    void quotedArgumentsMayContainSpaces() throws CommandException {
        assertThat(LineSplitter.split("put \"a b\\n\" 'c d' --prev-kv"))
                .containsExactly("put", "a b\n", "c d", "--prev-kv");
    }

    @Test
    void longQuotedArgumentIsParsed() throws CommandException {
        var value = "a".repeat(1_000_000);
        assertThat(LineSplitter.split("put k \"" + value + "\\n\"")).containsExactly("put", "k", value + "\n");
    }

    @Test
    void numericEscapesAreDecoded() throws CommandException {
        assertThat(LineSplitter.split("\"\\x4a\\112\\u4E16\\U0001f600\"")).containsExactly("JJ世😀");
    }

    @Test
    void escapesThatGoRejectsAreInvalid() {
        var escapes = List.of("x+1", "x-1", "u+041", "U+0000041", "x４１", "ud800", "U0000dfff", "U00110000", "108");
        for (var escape : escapes) {
            assertThatThrownBy(() -> LineSplitter.split("\"\\" + escape + "\""), "%s", escape)
                    .hasMessageStartingWith("invalid syntax");
        }
    }

    @Test
    void txnRequestAcceptsABinaryKey() throws Exception {
        var key = TxnCommand.request("put \"\\xff\" v").getRequestPut().getKey();

        assertThat(key.toByteArray()).containsExactly(0xff);
    }

    @Test
    void compareIsParsedIntoTargetKeyResultAndValue() throws CommandException {
        var compare = CompareParser.parse("mod(\"k 1\") > \"7\"");

        assertThat(compare.getKey().toStringUtf8()).isEqualTo("k 1");
        assertThat(compare.getTarget()).isEqualTo(Compare.CompareTarget.MOD);
        assertThat(compare.getResult()).isEqualTo(Compare.CompareResult.GREATER);
        assertThat(compare.getModRevision()).isEqualTo(7);
    }

    @Test
    void malformedCompareNamesItsFault() {
        assertThatThrownBy(() -> CompareParser.parse("mod(k1) = \"0\""))
                .hasMessageStartingWith("malformed comparison: expected the key in double quotes");
        assertThatThrownBy(() -> CompareParser.parse("foo(\"k1\") = \"0\""))
                .hasMessageStartingWith("malformed comparison: unknown target");
        assertThatThrownBy(() -> CompareParser.parse("mod(\"k1\") = \"x\""))
                .hasMessage("invalid txn compare request: expected a whole number in base 10");
    }

    @Test
    void txnRequestsAcceptTheFlagsOfTheirCommands() throws Exception {
        var get = TxnCommand.request("get k --prefix --limit=2").getRequestRange();

        assertThat(get.getRangeEnd().toStringUtf8()).isEqualTo("l");
        assertThat(get.getLimit()).isEqualTo(2);
        assertThatThrownBy(() -> TxnCommand.request("foo bar")).hasMessageStartingWith("invalid txn request: ");
    }
}
