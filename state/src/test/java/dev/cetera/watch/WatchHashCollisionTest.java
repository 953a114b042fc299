package dev.cetera.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/// Clients choose the keys that they watch, and one thread serves all of them.
final class WatchHashCollisionTest {
    private static final int BLOCKS = 5;

    /// Returns keys with equal hash codes: the byte pairs (a, b) and (a + 1, b - 31) hash alike.
    private static byte[] key(int number) {
        var key = new byte[2 * BLOCKS];
        int rest = number;
        for (int i = 0; i < BLOCKS; i++, rest /= 8) {
            key[2 * i] = (byte) ('A' + rest % 8);
            key[2 * i + 1] = (byte) (127 - 31 * (rest % 8));
        }
        return key;
    }

    @Test
    void watchCreationStaysFastWithCollidingKeyHashes() {
        assertThat(Arrays.hashCode(key(1))).isEqualTo(Arrays.hashCode(key(7 * 8 + 3)));
        var store = new MemoryStore();
        var hub = new WatchHub(new EventRing(store.revision()), store, WatchLimits.DEFAULTS, new WatchCounters());
        var client = new TestClient();
        var stream = hub.open(client, 0);
        assertTimeout(Duration.ofSeconds(5), () -> {
            for (int i = 0; i < 1 << (3 * BLOCKS); i++) {
                client.consumeRequestPermit();
                hub.create(stream, WatchSpec.of(KeyRange.of(key(i), new byte[0])));
            }
        });
        assertThat(client.received).hasSize(1 << (3 * BLOCKS)).allMatch(Response::created);
    }
}
