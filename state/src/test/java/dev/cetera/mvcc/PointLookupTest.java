package dev.cetera.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.FakeDisk;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Looks up enough keys that the tags in the runs' hash indexes collide, which the simulator's few keys rarely do.
final class PointLookupTest {
    private static final int KEYS = 4_000;

    /// With these caches no run, some runs or all have a hash index.
    @ParameterizedTest
    @ValueSource(longs = {0, 32 << 10, 4 << 20})
    void everyKeyHasItsOwnVersionAtOldAndNewRevisions(long cacheBytes) throws IOException {
        var fixture = new IndexFixture(new FakeDisk(1), 10_000, cacheBytes)
                .put(0, KEYS)
                .put(0, KEYS)
                .delete(0, KEYS / 2);
        assertLive(fixture, KEYS + 1, 0, 2);
        assertLive(fixture, 2 * KEYS + 1, 0, KEYS + 2);
        assertLive(fixture, 2 * KEYS + 2, KEYS / 2, KEYS + 2);

        fixture.compact();
        assertLive(fixture, 2 * KEYS + 2, KEYS / 2, KEYS + 2);
    }

    /// @param base the mod revision of a live key minus its number
    private static void assertLive(IndexFixture fixture, int revision, int firstLive, int base) throws IOException {
        for (int i = 0; i < 2 * KEYS; i++) {
            var version = fixture.store.view().liveAt(IndexFixture.key(i), revision);
            assertThat(version == null ? 0 : version.main())
                    .as("key %d at %d", i, revision)
                    .isEqualTo(i >= firstLive && i < KEYS ? base + i : 0);
        }
    }
}
