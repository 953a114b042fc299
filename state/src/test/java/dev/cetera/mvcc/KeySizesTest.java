package dev.cetera.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeySizesTest {
    @Test
    void keySizesAreExactAtVarintLengthBoundaries() throws IOException {
        var fixture = new IndexFixture();
        var sizes = new KeySizes(fixture.store);
        var key = IndexFixture.key(1);
        long previous = KeySizes.ABSENT;
        for (int length : new int[] {0, 1, 2, 125, 126, 127, 128, 129, 130, 16_382, 16_383, 16_384, 16_385, 0}) {
            Operation.run(fixture.store, List.of(new Operation.Put(key, new byte[length], length % 2 == 0 ? 0 : -5)));

            assertThat(sizes.sizeBefore(key, fixture.store.view().revision(), 0))
                    .isEqualTo(previous);
            previous = (long) key.length + length;
            assertThat(sizes.currentSize(key)).isEqualTo(previous);
        }
    }

    @Test
    void aScanSeesTheLiveKeysOfItsPrefixAtItsRevision() throws IOException {
        var fixture = new IndexFixture().put(0, 300).delete(150, 160);
        long keys = 0;
        long bytes = 0;

        try (var scan = new KeySizes(fixture.store).scan("key/001".getBytes(UTF_8))) {
            fixture.delete(0, 300).put(300, 600).compact();
            while (scan.next()) {
                keys++;
                bytes += scan.size();
            }
        }

        assertThat(keys).isEqualTo(90);
        assertThat(bytes).isEqualTo(90L * (IndexFixture.key(0).length + IndexFixture.value(0).length));
    }
}
