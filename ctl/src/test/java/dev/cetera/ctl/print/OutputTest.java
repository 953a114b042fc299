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
    void longLineIsWrittenInChunks() {
        int length = 1 << 20;
        var maxWriteBytes = new AtomicInteger();
        var stream = new OutputStream() {
            @Override
            public void write(int value) {}

            @Override
            public void write(byte[] bytes, int offset, int count) {
                maxWriteBytes.accumulateAndGet(count, Math::max);
            }
        };
        var printStream = new PrintStream(stream, false, StandardCharsets.UTF_8);

        new Output(printStream, Output.Encoding.RAW, Output.KeyValueMode.KEYS_AND_VALUES).line("a".repeat(length));

        assertThat(maxWriteBytes.get()).isBetween(1, length / 2);
    }
}
