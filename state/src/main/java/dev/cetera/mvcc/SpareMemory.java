package dev.cetera.mvcc;

/// Heap that a read may use to save work, and can do without. No method waits. Implementations are thread-safe.
public interface SpareMemory {
    SpareMemory NONE = new SpareMemory() {
        @Override
        public boolean tryReserve(long bytes) {
            return false;
        }

        @Override
        public void release(long bytes) {
            // Nothing has been reserved.
        }
    };

    /// Reserves bytes until [#release]. Returns false if they are not available now.
    boolean tryReserve(long bytes);

    void release(long bytes);
}
