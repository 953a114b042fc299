package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

/// [SpareMemory] of a fixed size. Thread-safe.
public final class FixedSpareMemory implements SpareMemory {
    private final long limitBytes;
    private long reservedBytes;

    public FixedSpareMemory(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    @Override
    public synchronized boolean tryReserve(long bytes) {
        boolean fits = bytes <= limitBytes - reservedBytes;
        reservedBytes += fits ? bytes : 0;
        return fits;
    }

    @Override
    public synchronized void release(long bytes) {
        assertThat(bytes).isLessThanOrEqualTo(reservedBytes);
        reservedBytes -= bytes;
    }

    public synchronized long reservedBytes() {
        return reservedBytes;
    }
}
