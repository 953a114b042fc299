package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class ProcessFiguresTest {
    @Test
    void reportsCpuTimeAndResidentMemoryOfABusyProcess() throws Exception {
        long pid = ProcessHandle.current().pid();
        ProcessFigures before = ProcessFigures.of(pid);
        long busyUntil = System.nanoTime() + 300_000_000;
        long sum = 0;
        while (System.nanoTime() < busyUntil) {
            sum += System.nanoTime() % 7;
        }
        assertThat(sum).isPositive();
        ProcessFigures after = ProcessFigures.of(pid);
        assertThat(after.cpuNanos()).isGreaterThan(before.cpuNanos());
        assertThat(after.residentBytes()).isGreaterThan(10_000_000);
        assertThat(after.peakBytes()).isGreaterThanOrEqualTo(after.residentBytes() / 2);
    }
}
