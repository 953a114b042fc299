package dev.cetera.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class InterruptedCallTest {
    private static final int EINTR = 4;
    private static final int EIO = 5;
    private static final Path PATH = Path.of("file");

    /// A call that fails with `errno` the given number of times and then returns 7.
    private static Posix.Invocation failingCall(int errno, int times) {
        var calls = new AtomicInteger();
        return state -> {
            state.set(ValueLayout.JAVA_INT, Posix.ERRNO_OFFSET, errno);
            return calls.incrementAndGet() <= times ? -1 : 7;
        };
    }

    @Test
    void systemCallIsRetriedOnlyOnEintr() {
        assertThat(Posix.call(failingCall(EINTR, 100))).isEqualTo(new Posix.Result(7, 0));
        assertThat(Posix.call(failingCall(EIO, 1))).isEqualTo(new Posix.Result(-1, EIO));
    }

    @Test
    void fallocateRetriesOnEintrAreBounded() throws IOException {
        assertThat(Posix.allocate(failingCall(EINTR, 1), PATH)).isTrue();
        assertThat(Posix.allocate(failingCall(EINTR, Integer.MAX_VALUE), PATH)).isFalse();
    }

    @Test
    void directoryOperationIsRetriedOnlyOnEintr() {
        var reasons = new ArrayDeque<>(List.of("Interrupted system call", "Input/output error"));
        assertThatThrownBy(() -> RealDisk.retryOnEintr(() -> {
                    throw new FileSystemException("file", null, reasons.remove());
                }))
                .hasMessage("file: Input/output error");
    }
}
