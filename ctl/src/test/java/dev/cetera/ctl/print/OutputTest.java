package dev.cetera.ctl.print;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class OutputTest {
    /// Encoding the whole line at once would keep several copies of it in the heap.
    @Test
    void aLongLineIsNeverEncodedAsAWhole() {
        int length = 1 << 20;
        var longest = new AtomicInteger();
        var stream = new OutputStream() {
            @Override
            public void write(int one) {}

            @Override
            public void write(byte[] from, int offset, int count) {
                longest.accumulateAndGet(count, Math::max);
            }
        };
        var printed = new PrintStream(stream, false, StandardCharsets.UTF_8);

        new Output(printed, Output.Bytes.RAW, Output.Pairs.KEYS_AND_VALUES).line("a".repeat(length));

        assertThat(longest.get()).isBetween(1, length / 2);
    }
}
