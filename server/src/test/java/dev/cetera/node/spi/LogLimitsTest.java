package dev.cetera.node.spi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.watch.EventRing;
import org.junit.jupiter.api.Test;

class LogLimitsTest {
    /// The log is looked at when a snapshot has been made: it may have grown by as much since the last look.
    private static long mostOfLogAndRing(long heapBytes) {
        var limits = LogLimits.forHeap(heapBytes);
        return Math.max(limits.catchUpBytes(), limits.mostHeldBytes())
                + limits.snapshotBytes()
                + EventRing.bytesFor(heapBytes);
    }

    @Test
    void logAndEventsLeaveMoreThanHalfOfASmallHeap() {
        // What the JVM gives itself in a container of 256 to 512 MB.
        long heap = 128L << 20;
        assertThat(mostOfLogAndRing(heap)).isLessThan(heap / 2);
    }

    @Test
    void aLargeHeapIsNotFilledBecauseItIsThere() {
        assertThat(mostOfLogAndRing(64L << 30)).isEqualTo((256L + 64 + 64) << 20);
    }
}
