package dev.cetera.index;

import org.jspecify.annotations.Nullable;

/// A set-associative cache of blocks, of a fixed size. Leaves give way to branches, which hold the Bloom filters.
///
/// Thread-safe without synchronization: slots hold immutable objects, and a lost update only causes a miss.
final class BlockCache {
    private static final int WAYS = 4;

    /// The heap usage of a cached block beyond its bytes.
    private static final int OVERHEAD_BYTES = 96;

    private record Slot(long runNumber, long offset, Block block) {}

    private final int maxBlockBytes;
    private final @Nullable Slot[] slots;

    /// The number of sets, from the first on, that leave their last slot empty.
    private volatile int narrowSets;

    BlockCache(long bytes, int maxBlockBytes) {
        this.maxBlockBytes = maxBlockBytes;
        this.slots = new Slot[WAYS * Math.clamp(bytes / (maxBlockBytes + OVERHEAD_BYTES) / WAYS, 1, 1 << 24)];
    }

    @Nullable
    Block get(Run run, long offset) {
        int first = firstSlot(run, offset);
        for (int i = first; i < first + WAYS; i++) {
            var slot = slots[i];
            if (slot != null && slot.offset == offset && slot.runNumber == run.number()) {
                return slot.block;
            }
        }
        return null;
    }

    /// Adds a block, unless it is larger than the block size.
    void put(Run run, BlockPointer pointer, Block block) {
        if (block.heapBytes() > maxBlockBytes) {
            return;
        }
        int first = firstSlot(run, pointer.offset());
        int ways = first / WAYS < narrowSets ? WAYS - 1 : WAYS;
        int rotation = Math.floorMod(pointer.checksum(), ways);
        int victim = first + (block.isLeaf() ? 0 : rotation);
        for (int way = 0; way < ways; way++) {
            int i = first + (way + rotation) % ways;
            var slot = slots[i];
            if (slot == null) {
                victim = i;
                break;
            }
            if (slot.block.isLeaf()) {
                victim = i;
            }
        }
        slots[victim] = new Slot(run.number(), pointer.offset(), block);
    }

    /// Drops the blocks of a run that has no readers left.
    void removeAll(Run run) {
        for (int i = 0; i < slots.length; i++) {
            var slot = slots[i];
            if (slot != null && slot.runNumber == run.number()) {
                slots[i] = null;
            }
        }
    }

    /// Leaves this much of the cache's size, up to a quarter, to another use.
    void setReservedBytes(long bytes) {
        int previous = narrowSets;
        int sets = Math.clamp(Math.ceilDiv(bytes, maxBlockBytes + OVERHEAD_BYTES), 0, slots.length / WAYS);
        narrowSets = sets;
        for (int set = previous; set < sets; set++) {
            slots[set * WAYS + WAYS - 1] = null;
        }
    }

    private int firstSlot(Run run, long offset) {
        long hash = (offset + (run.number() << 40)) * 0x9e3779b97f4a7c15L;
        return WAYS * (int) (((hash >>> 32) * (slots.length / WAYS)) >>> 32);
    }
}
