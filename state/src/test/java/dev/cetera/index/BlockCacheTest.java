package dev.cetera.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BlockCacheTest {
    private static final int SLOTS = 400;
    private static final int SLOT_BYTES = 1024;
    private static final int BLOCKS = 20 * SLOTS;

    private final IndexDirectory directory = new IndexDirectory(
            new FakeDisk(1), Path.of("/index"), new IndexLimits(3, 1, SLOT_BYTES - 96, SLOTS * SLOT_BYTES, 1, 1));
    private final BlockCache cache = directory.cache();

    @Test
    void blocksOfARunAreDroppedWithItsLastReference() throws IOException {
        var merged = newRun();
        var live = newRun();
        fill(cache, merged);
        fill(cache, live, SLOTS / 2);
        long mergedBlocks = count(cache, merged);
        long liveBlocks = count(cache, live);
        assertThat(List.of(mergedBlocks, liveBlocks)).allMatch(blocks -> blocks > SLOTS / 4);

        merged.retain();
        merged.release();
        assertThat(count(cache, merged)).isEqualTo(mergedBlocks);

        merged.release();
        assertThat(count(cache, merged)).isZero();
        assertThat(count(cache, live)).isEqualTo(liveBlocks);
        live.release();
    }

    @Test
    void hashIndexDisplacesBlocksOnlyWhileItExists() throws IOException {
        var run = newRun();
        fill(cache, run);
        assertThat(count(cache, run)).isEqualTo(SLOTS);

        try (var _ = directory.createHashed(8_000)) {
            long left = SLOTS - Math.ceilDiv(HashIndex.bytesFor(8_000), SLOT_BYTES);
            assertThat(count(cache, run)).isEqualTo(left);
            fill(cache, run);
            assertThat(count(cache, run)).isEqualTo(left);
        }

        fill(cache, run);
        assertThat(count(cache, run)).isEqualTo(SLOTS);
        run.release();
    }

    private Run newRun() throws IOException {
        try (var output = directory.create()) {
            output.add(EntryKey.EMPTY, KeyVersion.marker(1, 0, false, false));
            return Objects.requireNonNull(output.finish());
        }
    }

    private static void fill(BlockCache cache, Run run) {
        fill(cache, run, BLOCKS);
    }

    private static void fill(BlockCache cache, Run run, int blocks) {
        var block = new Block(new byte[Block.HEADER_BYTES]);
        for (int offset = 0; offset < blocks; offset++) {
            if (cache.get(run, offset) == null) {
                cache.put(run, new BlockPointer(offset, 1, -offset, 0, 0, 1, 1), block);
            }
        }
    }

    private static long count(BlockCache cache, Run run) {
        return IntStream.range(0, BLOCKS)
                .filter(offset -> cache.get(run, offset) != null)
                .count();
    }
}
