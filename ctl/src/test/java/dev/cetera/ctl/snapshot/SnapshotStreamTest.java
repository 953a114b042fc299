package dev.cetera.ctl.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class SnapshotStreamTest {
    private static void check(byte[] snapshot) throws IOException {
        var stream = new SnapshotStream(new ByteArrayInputStream(snapshot), 0);
        assertThat(stream.read()).isEqualTo(snapshot[0] & 0xff);
        assertThat(stream.readAllBytes()).isEqualTo(Arrays.copyOfRange(snapshot, 1, snapshot.length));
        stream.checkHash();
    }

    @Test
    void onlyAStreamThatEndsWithItsHashPasses() throws IOException {
        var content = new byte[32_768];
        new Random(1).nextBytes(content);
        var snapshot = ByteBuffer.allocate(content.length + 32)
                .put(content)
                .put(SnapshotFile.sha256().digest(content))
                .array();

        check(snapshot);
        assertThatThrownBy(() -> check(content)).hasMessageContaining("checksum not found");
        snapshot[100] ^= 1;
        assertThatThrownBy(() -> check(snapshot)).hasMessageContaining("does not match");
    }
}
