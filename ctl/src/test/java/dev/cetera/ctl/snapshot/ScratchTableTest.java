package dev.cetera.ctl.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScratchTableTest {
    private static final int KEYS = 200_000;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    @Test
    void keysThatDifferOnlyInTheirLengthOrInOneBitAreDistinct(@TempDir Path directory) {
        try (var table = new ScratchTable(directory)) {
            for (int length = 0; length < 1100; length += length < 40 || length > 1015 ? 1 : 61) {
                assertThat(table.put(new byte[length], 1)).isZero();
                for (int bit = 0; bit < Byte.SIZE * length; bit += length < 40 ? 1 : 31) {
                    var key = new byte[length];
                    key[length - 1 - bit / Byte.SIZE] = (byte) (1 << bit % Byte.SIZE);
                    assertThat(table.put(key, 1)).isZero();
                    assertThat(table.get(key.clone())).isOne();
                }
            }
        }
    }

    @Test
    void aLargeTableNeedsNoWritableDirectory(@TempDir Path directory) {
        try (var table = new ScratchTable(directory.resolve("missing"))) {
            IntStream.rangeClosed(1, KEYS).forEach(number -> table.put(key(number), number));
            assertThat(IntStream.rangeClosed(1, KEYS)).allMatch(number -> table.get(key(number)) == number);
        }
    }
}
