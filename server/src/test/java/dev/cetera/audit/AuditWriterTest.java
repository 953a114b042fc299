package dev.cetera.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class AuditWriterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /// Read only after the writer's thread has ended.
    private final StringBuilder output = new StringBuilder();

    @Test
    void blockedOutputDropsAndCountsLinesBeyondTheBuffer() {
        var writePermits = new Semaphore(0);
        var line = "x".repeat(1023) + "\n";
        int bufferCapacityLines = AuditWriter.MAX_BUFFERED_CHARS / line.length();
        try (var writer = new AuditWriter(lines -> {
            writePermits.acquireUninterruptibly();
            output.append(lines.getFirst().text());
        })) {
            for (int i = 0; i < bufferCapacityLines + 100; i++) {
                writer.accept(line);
            }
            assertThat(writer.droppedLines()).isEqualTo(100);

            writePermits.release(Integer.MAX_VALUE);
            Await.await("the lines are written", TIMEOUT, () -> writer.writtenLines() == bufferCapacityLines);
        }

        assertThat(output.toString().lines().filter(outputLine -> !outputLine.startsWith("x")))
                .singleElement()
                .asString()
                .endsWith("\"dropped_lines\":100}");
    }

    @Test
    void writingResumesOnANewLineAfterAFailure() {
        var isDiskFull = new AtomicBoolean(true);
        try (var writer = new AuditWriter(lines -> {
            if (isDiskFull.get()) {
                output.append("{\"torn");
                throw new IOException("No space left on device");
            }
            output.append(lines.getFirst().text());
        })) {
            writer.accept("lost\n");
            Await.await("the line is dropped", TIMEOUT, () -> writer.droppedLines() == 1);
            isDiskFull.set(false);
            writer.accept("kept\n");
        }

        assertThat(output.toString()).matches("\\{\"torn\n\\{\"time\":.*\"dropped_lines\":1}\nkept\n");
    }
}
