package dev.cetera.lab.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("release")
class KeyLayoutTest {
    @Test
    void kubernetesKeysAreDistinctUnsortedAndAboutSixtyBytes() {
        var keys = IntStream.range(0, 20_000)
                .mapToObj(index -> new String(KeyLayout.KUBERNETES.key(index, 8), StandardCharsets.US_ASCII))
                .toList();
        assertThat(Set.copyOf(keys)).hasSameSizeAs(keys);
        assertThat(keys.stream().mapToInt(String::length).average().orElseThrow())
                .isBetween(59.0, 63.0);
        long ascending = IntStream.range(1, keys.size())
                .filter(i -> keys.get(i - 1).compareTo(keys.get(i)) < 0)
                .count();
        assertThat(ascending).isBetween(9_000L, 11_000L);
    }
}
