package dev.cetera.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Tasks run even when the JVM is out of threads and memory.
class ClientExecutorTest {
    @Test
    void taskRunsAfterThreadCreationAndPostponingBothFail() {
        var remainingFailures = new AtomicInteger(2);
        var executor = new ClientExecutor(
                task -> {
                    if (remainingFailures.getAndDecrement() > 0) {
                        throw new OutOfMemoryError("unable to create native thread");
                    }
                    task.run();
                },
                task -> {
                    throw new OutOfMemoryError("Java heap space");
                });
        var hasRun = new AtomicBoolean();
        executor.execute(() -> hasRun.set(true));
        assertThat(hasRun).isTrue();
    }
}
