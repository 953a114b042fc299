package dev.cetera.ctl.past;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeySorterTest {
    @Test
    void sortsByUnsignedKeyAndKeepsTheOrderOfOneKeysRecords(@TempDir Path dir) throws IOException {
        byte[] alphabet = {0, 'a', (byte) 0x80, (byte) 0xff};
        for (int seed = 0; seed < 30; seed++) {
            var random = new Random(seed);
            var expected = new ArrayList<Map.Entry<ByteString, ByteString>>();
            var actual = new ArrayList<Map.Entry<ByteString, ByteString>>();
            try (var sorter = new KeySorter(dir, 1 << random.nextInt(4, 20))) {
                for (int count = random.nextInt(300); count > 0; count--) {
                    var key = new byte[random.nextInt(1, 4)];
                    for (int i = 0; i < key.length; i++) {
                        key[i] = alphabet[random.nextInt(alphabet.length)];
                    }
                    var payload = new byte[random.nextInt(1 << random.nextInt(17))];
                    random.nextBytes(payload);
                    sorter.add(key, payload);
                    expected.add(Map.entry(ByteString.copyFrom(key), ByteString.copyFrom(payload)));
                }
                sorter.forEach((key, payload) ->
                        actual.add(Map.entry(ByteString.copyFrom(key), ByteString.copyFrom(payload))));
            }
            expected.sort(Map.Entry.comparingByKey(ByteString.unsignedLexicographicalComparator()));
            assertThat(actual).as("seed %d", seed).isEqualTo(expected);
        }
        assertThat(dir).isEmptyDirectory();
    }

    @Test
    void onlyALargeInputNeedsTheDirectory(@TempDir Path dir) throws IOException {
        try (var sorter = new KeySorter(dir.resolve("absent"), 100)) {
            sorter.add(new byte[1], new byte[80]);
            assertThatIOException()
                    .isThrownBy(() -> sorter.add(new byte[1], new byte[80]))
                    .withMessageContaining("set TMPDIR");
        }
    }
}
