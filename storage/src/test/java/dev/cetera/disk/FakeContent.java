package dev.cetera.disk;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The bytes of one fake file: as the process sees them, and for each sector changed since the last sync what
/// it may still hold on the disk. Holes cost nothing. Guarded by the lock of its [FakeDisk].
final class FakeContent implements FakeNode {
    static final int SECTOR_BYTES = 512;
    static final int CHUNK_BYTES = 4096;
    private static final byte[] ZEROS = new byte[0];

    /// Older versions remembered of one sector; the durable one is always among them.
    private static final int MAX_VERSIONS = 4;

    /// A view handed out by [#map]: writes below its length are copied into it until its arena closes.
    private record View(byte[] bytes, MemorySegment.Scope scope) {}

    private byte[] @Nullable [] chunks = new byte[4][];
    private long size;
    private long reservedBytes;

    /// Sector number to its older contents, the durable one first.
    private final TreeMap<Long, List<byte[]>> unsyncedSectors = new TreeMap<>();

    /// Older sizes, the durable one first.
    private final List<Long> unsyncedSizes = new ArrayList<>();

    private final List<View> views = new ArrayList<>();

    /// The sectors that a failed sync has marked clean. No later sync persists them, unless they are written again.
    private final Set<Long> failedSyncSectors = new HashSet<>();

    long size() {
        return size;
    }

    /// Blocks a write of this range would newly take, in bytes.
    long additionalBytes(long from, long to) {
        long bytes = 0;
        for (long offset = Math.max(from - from % CHUNK_BYTES, reservedBytes); offset < to; offset += CHUNK_BYTES) {
            if (chunk(offset) == null) {
                bytes += CHUNK_BYTES;
            }
        }
        return bytes;
    }

    long blockBytes() {
        long bytes = reservedBytes;
        for (long offset = reservedBytes; offset / CHUNK_BYTES < chunks.length; offset += CHUNK_BYTES) {
            if (chunk(offset) != null) {
                bytes += CHUNK_BYTES;
            }
        }
        return bytes;
    }

    private byte @Nullable [] chunk(long position) {
        long index = position / CHUNK_BYTES;
        return index < chunks.length ? chunks[(int) index] : null;
    }

    private byte[] chunkToWrite(long position) {
        int index = Math.toIntExact(position / CHUNK_BYTES);
        if (index >= chunks.length) {
            chunks = Arrays.copyOf(chunks, Math.max(index + 1, chunks.length * 2));
        }
        var chunk = chunks[index];
        if (chunk == null) {
            chunk = new byte[CHUNK_BYTES];
            chunks[index] = chunk;
        }
        return chunk;
    }

    int read(ByteBuffer dst, long position) {
        int readLength = (int) Math.min(dst.remaining(), Math.max(0, size - position));
        for (int copied = 0; copied < readLength; ) {
            long offset = position + copied;
            int chunkOffset = (int) (offset % CHUNK_BYTES);
            int length = Math.min(readLength - copied, CHUNK_BYTES - chunkOffset);
            var chunk = chunk(offset);
            if (chunk == null) {
                dst.put(new byte[length]);
            } else {
                dst.put(chunk, chunkOffset, length);
            }
            copied += length;
        }
        return readLength == 0 && dst.hasRemaining() ? -1 : readLength;
    }

    void write(ByteBuffer src, long position) {
        long end = position + src.remaining();
        for (long offset = position; offset < end; ) {
            saveSectorVersion(offset / SECTOR_BYTES);
            int length = (int) Math.min(end - offset, SECTOR_BYTES - offset % SECTOR_BYTES);
            int chunkOffset = (int) (offset % CHUNK_BYTES);
            var chunk = chunkToWrite(offset);
            src.get(chunk, chunkOffset, length);
            updateViews(offset, chunk, chunkOffset, length);
            offset += length;
        }
        if (end > size) {
            resize(end);
        }
    }

    private void updateViews(long position, byte[] source, int sourceOffset, int length) {
        views.removeIf(view -> !view.scope.isAlive());
        for (var view : views) {
            if (position < view.bytes.length) {
                int visible = (int) Math.min(length, view.bytes.length - position);
                System.arraycopy(source, sourceOffset, view.bytes, (int) position, visible);
            }
        }
    }

    private void saveSectorVersion(long sector) {
        var versions = unsyncedSectors.computeIfAbsent(sector, _ -> new ArrayList<>(2));
        if (versions.size() == MAX_VERSIONS) {
            versions.remove(1);
        }
        versions.add(copySector(sector));
        failedSyncSectors.remove(sector);
    }

    private byte[] copySector(long sector) {
        var chunk = chunk(sector * SECTOR_BYTES);
        if (chunk == null) {
            return ZEROS;
        }
        int from = (int) (sector * SECTOR_BYTES % CHUNK_BYTES);
        return Arrays.copyOfRange(chunk, from, from + SECTOR_BYTES);
    }

    private void resize(long newSize) {
        if (newSize != size) {
            unsyncedSizes.add(size);
            size = newSize;
        }
    }

    void truncate(long newSize) {
        if (newSize < size) {
            zeroFrom(newSize, true);
            reservedBytes = Math.min(reservedBytes, (newSize + CHUNK_BYTES - 1) / CHUNK_BYTES * CHUNK_BYTES);
        }
        resize(newSize);
    }

    private void zeroFrom(long from, boolean saveVersions) {
        long end = (long) chunks.length * CHUNK_BYTES;
        for (long offset = from; offset < end; ) {
            int length = (int) (SECTOR_BYTES - offset % SECTOR_BYTES);
            var chunk = chunk(offset);
            if (chunk != null) {
                if (saveVersions) {
                    saveSectorVersion(offset / SECTOR_BYTES);
                }
                int chunkOffset = (int) (offset % CHUNK_BYTES);
                Arrays.fill(chunk, chunkOffset, chunkOffset + length, (byte) 0);
                updateViews(offset, chunk, chunkOffset, length);
            }
            offset += length;
        }
        for (int i = Math.toIntExact((from + CHUNK_BYTES - 1) / CHUNK_BYTES); i < chunks.length; i++) {
            chunks[i] = null;
        }
    }

    void allocate(long newSize) {
        reservedBytes = Math.max(reservedBytes, (newSize + CHUNK_BYTES - 1) / CHUNK_BYTES * CHUNK_BYTES);
        if (newSize > size) {
            resize(newSize);
        }
    }

    void sync() {
        unsyncedSectors.keySet().retainAll(failedSyncSectors);
        unsyncedSizes.clear();
    }

    void failSync() {
        failedSyncSectors.addAll(unsyncedSectors.keySet());
    }

    void flipBit(long position, int bit) {
        var chunk = chunkToWrite(position);
        int chunkOffset = (int) (position % CHUNK_BYTES);
        chunk[chunkOffset] ^= (byte) (1 << bit);
        updateViews(position, chunk, chunkOffset, 1);
    }

    MemorySegment map(long length, Arena arena) {
        var bytes = new byte[Math.toIntExact(length)];
        read(ByteBuffer.wrap(bytes), 0);
        views.add(new View(bytes, arena.scope()));
        return MemorySegment.ofArray(bytes).asReadOnly();
    }

    /// Returns a copy with the same contents and the same unsynced state.
    FakeContent copy() {
        var copy = new FakeContent();
        copy.chunks = new byte[chunks.length][];
        for (int i = 0; i < chunks.length; i++) {
            var chunk = chunks[i];
            copy.chunks[i] = chunk == null ? null : chunk.clone();
        }
        copy.size = size;
        copy.reservedBytes = reservedBytes;
        unsyncedSectors.forEach((sector, versions) -> copy.unsyncedSectors.put(sector, new ArrayList<>(versions)));
        copy.unsyncedSizes.addAll(unsyncedSizes);
        copy.failedSyncSectors.addAll(failedSyncSectors);
        return copy;
    }

    /// Returns one of the contents that a power loss may leave.
    FakeContent afterPowerLoss(Random random, LossMode lossMode) {
        var survivor = copy();
        survivor.unsyncedSectors.clear();
        survivor.unsyncedSizes.clear();
        survivor.failedSyncSectors.clear();
        for (Map.Entry<Long, List<byte[]>> entry : unsyncedSectors.entrySet()) {
            int version = lossMode.pick(random, entry.getValue().size());
            if (version < entry.getValue().size()) {
                survivor.setSector(entry.getKey(), entry.getValue().get(version));
            }
        }
        int version = lossMode.pick(random, unsyncedSizes.size());
        if (version < unsyncedSizes.size()) {
            survivor.size = unsyncedSizes.get(version);
        }
        survivor.zeroFrom(survivor.size, false);
        return survivor;
    }

    private void setSector(long sector, byte[] bytes) {
        if (bytes.length == 0 && chunk(sector * SECTOR_BYTES) == null) {
            return;
        }
        int from = (int) (sector * SECTOR_BYTES % CHUNK_BYTES);
        System.arraycopy(
                bytes.length == 0 ? new byte[SECTOR_BYTES] : bytes,
                0,
                chunkToWrite(sector * SECTOR_BYTES),
                from,
                SECTOR_BYTES);
    }

    /// How much of what was not synced a power loss takes.
    enum LossMode {
        ALL,
        NONE,
        ANY;

        static LossMode pick(Random random) {
            return switch (random.nextInt(6)) {
                case 0 -> ALL;
                case 1 -> NONE;
                default -> ANY;
            };
        }

        /// Of `olderVersions` versions and the newest (whose number is `olderVersions`), the one that is left.
        int pick(Random random, int olderVersions) {
            return switch (this) {
                case ALL -> 0;
                case NONE -> olderVersions;
                // As likely the newest as not: half of the changes make it.
                case ANY -> olderVersions == 0 || random.nextBoolean() ? olderVersions : random.nextInt(olderVersions);
            };
        }
    }
}
