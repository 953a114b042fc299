package dev.cetera.ctl.snapshot;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A map from byte strings to non-zero numbers in a mapped, unlinked file, so that the heap does not grow with the
/// number of keys. The table is in native memory instead while it is small, or if the file cannot be written. It uses
/// linear probing, and identifies a key by its [fingerprint][KeyFingerprints]. Confined to one thread.
@SuppressWarnings("MustBeClosedChecker") // the arena is closed by grow and close
public final class ScratchTable implements Closeable {
    /// A slot holds the two halves of the fingerprint and the value. A value of 0 marks a free slot.
    private static final int SLOT_LONGS = 3;

    private static final long INITIAL_SLOTS = 1 << 10;
    private static final long MAX_NATIVE_BYTES = 6 << 20;

    private final Path directory;
    private final KeyFingerprints fingerprints = new KeyFingerprints();
    private Arena arena = Arena.ofConfined();
    private MemorySegment table = MemorySegment.NULL;
    private long slots;
    private long size;

    public ScratchTable(Path directory) {
        this.directory = directory;
    }

    /// Returns the previous value, or 0 if the key was absent.
    public long put(byte[] key, long value) {
        if (size * 4 >= slots * 3) {
            grow();
        }
        fingerprints.compute(key);
        return store(fingerprints.high(), fingerprints.low(), value);
    }

    /// Returns 0 for an absent key.
    public long get(byte[] key) {
        if (size == 0) {
            return 0;
        }
        fingerprints.compute(key);
        return longAt(table, find(fingerprints.high(), fingerprints.low()) + 2);
    }

    private long store(long high, long low, long value) {
        long index = find(high, low);
        long previous = longAt(table, index + 2);
        if (previous == 0) {
            size++;
        }
        table.setAtIndex(ValueLayout.JAVA_LONG, index, high);
        table.setAtIndex(ValueLayout.JAVA_LONG, index + 1, low);
        table.setAtIndex(ValueLayout.JAVA_LONG, index + 2, value);
        return previous;
    }

    /// Returns the index of the key's slot, or of the free slot where it belongs.
    private long find(long high, long low) {
        for (long slot = high & (slots - 1); ; slot = (slot + 1) & (slots - 1)) {
            long index = slot * SLOT_LONGS;
            if (longAt(table, index + 2) == 0 || (longAt(table, index) == high && longAt(table, index + 1) == low)) {
                return index;
            }
        }
    }

    private static long longAt(MemorySegment segment, long index) {
        return segment.getAtIndex(ValueLayout.JAVA_LONG, index);
    }

    private void grow() {
        var oldTable = table;
        long oldSlots = slots;
        try (var _ = arena) {
            arena = Arena.ofConfined();
            slots = Math.max(INITIAL_SLOTS, slots * 2);
            size = 0;
            long bytes = slots * SLOT_LONGS * Long.BYTES;
            table = bytes <= MAX_NATIVE_BYTES ? arena.allocate(bytes, Long.BYTES) : mapOrAllocate(bytes);
            for (long index = 0; index < oldSlots * SLOT_LONGS; index += SLOT_LONGS) {
                if (longAt(oldTable, index + 2) != 0) {
                    store(longAt(oldTable, index), longAt(oldTable, index + 1), longAt(oldTable, index + 2));
                }
            }
        }
    }

    private MemorySegment mapOrAllocate(long bytes) {
        try (var file = FileChannel.open(
                Files.createTempFile(directory, "ceteractl-", ".tmp"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            // Preallocate, so that a full disk fails here instead of faulting on a write to a sparse mapping.
            var zeros = ByteBuffer.allocate(1 << 16);
            for (long written = 0; written < bytes; ) {
                written += file.write(zeros.clear());
            }
            return file.map(FileChannel.MapMode.READ_WRITE, 0, bytes, arena);
        } catch (IOException _) {
            return arena.allocate(bytes, Long.BYTES);
        }
    }

    @Override
    public void close() {
        arena.close();
    }
}
