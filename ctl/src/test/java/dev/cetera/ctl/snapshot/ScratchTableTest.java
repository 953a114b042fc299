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
    void aLargeTableNeedsNoWritableDirectory(@TempDir Path directory) {
        try (var table = new ScratchTable(directory.resolve("missing"))) {
            IntStream.rangeClosed(1, KEYS).forEach(number -> table.put(key(number), number));
            assertThat(IntStream.rangeClosed(1, KEYS)).allMatch(number -> table.get(key(number)) == number);
        }
    }
}
