package dev.cetera.console.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.client.Key;
import org.junit.jupiter.api.Test;

class PrefixUsageTest {
    private static int size(PrefixUsage.Node node) {
        return 1 + node.children().stream().mapToInt(PrefixUsageTest::size).sum();
    }

    @Test
    void memoryIsBoundedAndTotalsAreExact() {
        var usage = new PrefixUsage(Key.EMPTY);
        for (int i = 100_000; i < 150_000; i++) {
            usage.add(Key.of((i < 140_000 ? "a/" : "b/") + i + "/value"), i == 120_000 ? 1_000_010 : 10);
            if (i % 500 == 0) {
                usage.prune();
                assertThat(size(usage.snapshot())).isLessThan(1700);
            }
        }
        usage.prune();
        var folders = usage.snapshot().children();
        assertThat(folders)
                .extracting(node -> node.prefix() + " " + node.keys() + " " + node.bytes())
                .containsExactly("a/ 40000 1400000", "b/ 10000 100000");
        assertThat(folders.getFirst().children())
                .extracting(PrefixUsage.Node::prefix)
                .containsExactly("a/120000/");
    }
}
