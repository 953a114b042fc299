package dev.cetera.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.disk.CorruptionException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.testkit.Seeds;
import dev.cetera.wal.Wal.SnapshotMark;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Corrupts etcd's WALs at random. Reading must return correct entries or report the corruption, without a crash, a
/// hang or unbounded memory.
class CorruptWalTest {
    private static final List<String> LOGS =
            List.of("fresh-3.3", "rich-3.4", "joined-3.3", "segments", "tail-preallocated");

    @Test
    void corruptionYieldsLogPrefixOrErrorWithPath() {
        for (long seed : Seeds.range(0, 1_000)) {
            try {
                runWithCorruption(seed);
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    private static void runWithCorruption(long seed) throws IOException {
        var random = new Random(seed);
        var name = LOGS.get(random.nextInt(LOGS.size()));
        var disk = Golden.disk(name);
        var start = name.equals("joined-3.3") ? new SnapshotMark(17, 2) : SnapshotMark.NONE;
        var intact = Wal.read(disk, Golden.DIR, start);
        damage(disk, random);
        var replay = nullIfCorrupt(() -> Wal.read(disk, Golden.DIR, start));
        // Only a WAL without overwritten entries can be compared by position.
        if (replay != null && !name.equals("segments")) {
            assertThat(intact.entries().subList(0, replay.entries().size())).isEqualTo(replay.entries());
        }
        nullIfCorrupt(() -> Wal.validSnapshots(disk, Golden.DIR));
        nullIfCorrupt(() -> {
            var opened = Wal.open(disk, Golden.DIR, start, (_, _) -> {});
            opened.wal().close();
            assertThat(Wal.open(disk, Golden.DIR, start, (_, _) -> {}).replay())
                    .as("opened again")
                    .isEqualTo(opened.replay());
            return opened.replay();
        });
    }

    private static void damage(FakeDisk disk, Random random) throws IOException {
        var names = disk.list(Golden.DIR);
        var path = Golden.DIR.resolve(names.get(random.nextInt(names.size())));
        byte[] bytes = disk.bytes(path);
        int corruptions = 1 + random.nextInt(3);
        for (int i = 0; i < corruptions && bytes.length > 0; i++) {
            int offset = random.nextInt(bytes.length);
            switch (random.nextInt(4)) {
                case 0 -> bytes[offset] ^= (byte) (1 << random.nextInt(8));
                case 1 -> bytes[offset] = (byte) random.nextInt();
                case 2 -> bytes = Arrays.copyOf(bytes, offset);
                default ->
                    Arrays.fill(bytes, offset, Math.min(bytes.length, offset + 1 + random.nextInt(600)), (byte) 0);
            }
        }
        disk.put(path, bytes);
    }

    @FunctionalInterface
    private interface WalOperation<T> {
        T run() throws IOException;
    }

    private static <T> @Nullable T nullIfCorrupt(WalOperation<T> operation) throws IOException {
        try {
            return operation.run();
        } catch (CorruptionException e) {
            assertThat(e).hasMessageContaining(Golden.DIR.toString());
            return null;
        }
    }

    @Test
    void randomBytesDecodeOrThrowMalformed() {
        for (long seed : Seeds.range(0, 5_000)) {
            var random = new Random(seed);
            byte[] bytes = new byte[random.nextInt(60)];
            random.nextBytes(bytes);
            if (bytes.length > 0 && random.nextBoolean()) {
                bytes[0] = (byte) (random.nextInt(6) << 3 | random.nextInt(6));
            }
            for (var decoder : DECODERS) {
                try {
                    assertThat(decoder.decode(bytes)).isNotNull();
                } catch (MalformedException e) {
                    assertThat(e.getMessage()).isNotEmpty();
                } catch (RuntimeException e) {
                    throw new AssertionError("seed " + seed, e);
                }
            }
        }
    }

    private interface Decoder {
        Object decode(byte[] bytes) throws MalformedException;
    }

    private static final List<Decoder> DECODERS = List.of(
            RaftCodec::decodeEntry,
            RaftCodec::decodeHardState,
            RaftCodec::decodeConfState,
            RaftCodec::decodeConfChange,
            RaftCodec::decodeSnapshotMeta,
            RaftCodec::decodeSnapshot,
            WalCodec::decodeSnapshotMark,
            WalCodec::decodeMetadata);
}
