package dev.cetera.proxy.grpc.call;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapShare;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpoolTest {
    private static final Spool.FileFactory READ_ONLY = () -> {
        throw new IOException("Read-only file system");
    };

    private static Payload spool(Spool spool, byte[] content) throws IOException {
        var entry = new SpoolEntry(spool, content.length);
        entry.write(ByteBuffer.wrap(content));
        return Spool.resolve(Payload.of(entry.finish()));
    }

    @Test
    void fileIsUnmappedWithItsLastReference(@TempDir Path dir) throws IOException {
        var spool = new Spool(
                Long.MAX_VALUE, () -> FileChannel.open(dir.resolve("file"), CREATE, READ, WRITE), HeapShare.fixed(0));
        var response = spool(spool, new byte[] {1, 2, 3});
        var rest = response.slice(1).retain();
        response.release();
        assertThat(rest.toByteArray()).containsExactly(2, 3);
        rest.release();
        assertThatIllegalStateException().isThrownBy(rest::toByteArray);
    }

    @Test
    void failedWriteContinuesInTheHeap(@TempDir Path dir) throws IOException {
        var content = new byte[200_000];
        new Random(1).nextBytes(content);
        var file = FileChannel.open(dir.resolve("file"), CREATE, READ, WRITE);
        var entry = new SpoolEntry(new Spool(Long.MAX_VALUE, () -> file, HeapShare.fixed(1 << 20)), content.length);
        entry.write(ByteBuffer.wrap(content, 0, 150_000));
        seekToSizeLimit(file);
        entry.write(ByteBuffer.wrap(content, 150_000, 50_000));
        assertThat(file.isOpen()).isFalse();
        assertThat(entry.toPayload().toByteArray()).isEqualTo(content);
    }

    /// Moves to the highest position that the file system allows, where a write fails as on a full disk.
    private static void seekToSizeLimit(FileChannel file) throws IOException {
        file.position(0);
        for (long step = 1L << 62; step > 0; step /= 2) {
            try {
                file.position(file.position() + step);
            } catch (IOException _) {
                // Beyond the limit, so the next step is smaller.
            }
        }
    }

    @Test
    void smallestHeapHoldsFortyMegabytesWithoutAFile() throws IOException {
        var plan = new HeapPlan(HeapPlan.MIN_HEAP_BYTES);
        var share = plan.newShare(HeapPlan.Budget.PROXY_RESPONSE);
        plan.newProxyPool().add(share, () -> 0);
        assertThat(spool(new Spool(Long.MAX_VALUE, READ_ONLY, share), new byte[40_000_000])
                        .size())
                .isEqualTo(40_000_000);
    }

    @Test
    void fullHeapRefusesUntilAResponseIsReleased() throws IOException {
        var spool = new Spool(Long.MAX_VALUE, READ_ONLY, HeapShare.fixed(150));
        var first = spool(spool, new byte[100]);
        assertThatIOException().isThrownBy(() -> spool(spool, new byte[100]));
        assertThat(spool.isShortOfSpace()).isTrue();
        first.release();
        assertThat(spool.isShortOfSpace()).isFalse();
        assertThat(spool(spool, new byte[150]).size()).isEqualTo(150);
    }

    @Test
    void tmpdirReplacesOnlyTheDefaultDirectory() {
        assertThat(Spool.directory("/tmp", "/data")).hasToString("/data");
        assertThat(Spool.directory("/tmp", "")).hasToString("/tmp");
        assertThat(Spool.directory("/spool", "/data")).hasToString("/spool");
    }
}
