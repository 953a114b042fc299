package dev.cetera.ctl.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScratchFileTest {
    @Test
    void manySmallRecordsAreReadAcrossTheEndsOfTheReadAhead(@TempDir Path directory) throws IOException {
        var random = new Random(1);
        var records = new ArrayList<ByteString>();
        try (var file = new ScratchFile(directory)) {
            for (int i = 0; i < 200_000; i++) {
                var record = new byte[random.nextInt(i % 20_000 == 0 ? 140_000 : 30)];
                random.nextBytes(record);
                records.add(ByteString.copyFrom(record));
                var _ = file.add(record);
            }
            var visited = new ArrayList<ByteString>();
            file.forEach(record -> visited.add(ByteString.copyFrom(record)));
            assertThat(visited.equals(records)).isTrue();
        }
    }

    @Test
    void recordsOfAnySizeAreReadBackBeforeAndAfterClearing(@TempDir Path directory) throws IOException {
        var random = new Random(1);
        try (var file = new ScratchFile(directory)) {
            for (int round = 0; round < 2; round++) {
                var records = new LinkedHashMap<Long, ByteString>();
                for (int size : new int[] {0, 5, 700_000, 700_000, 0, 3 << 20, (1 << 20) - 4, 0, 9}) {
                    var record = new byte[size];
                    random.nextBytes(record);
                    records.put(file.add(record), ByteString.copyFrom(record));
                }
                for (var record : records.entrySet()) {
                    assertThat(ByteString.copyFrom(file.get(record.getKey()))).isEqualTo(record.getValue());
                }
                var visited = new ArrayList<ByteString>();
                file.forEach(record -> visited.add(ByteString.copyFrom(record)));
                assertThat(visited).containsExactlyElementsOf(records.values());
                assertThat(directory).isEmptyDirectory();
                file.clear();
            }
        }
    }
}
