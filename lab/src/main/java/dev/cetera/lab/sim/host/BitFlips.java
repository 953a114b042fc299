package dev.cetera.lab.sim.host;

import dev.cetera.disk.FakeDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/// Injects silent bit flips on a disk. Confined to the simulation thread.
public final class BitFlips {
    /// The effect of a bit flip.
    public enum Outcome {
        /// The member refused to start and named the corrupt file.
        REFUSED,
        /// The member started and lost nothing.
        HARMLESS,
        /// The member started, and a read or a scrub failed and named the corrupt file.
        DETECTED
    }

    private static final int FLIPS_PER_BACKEND = 3;

    /// The unit of atomic disk writes.
    private static final int SECTOR_BYTES = 512;

    private final Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);

    public Map<Outcome, Integer> outcomes() {
        return outcomes;
    }

    void count(Outcome outcome) {
        outcomes.merge(outcome, 1, Integer::sum);
    }

    /// Flips one bit in a checksummed file: a snapshot or the newest WAL segment (older segments may never be read
    /// again). In the WAL it avoids length fields, the last record, and records with an all-zero sector chunk.
    /// Damage there can look like a torn write, and such a tail is truncated, as in etcd.
    ///
    /// @return the damaged file, or null if there is no suitable one
    static @Nullable Path flipInWalOrSnapshot(FakeDisk disk, Random random) throws IOException {
        var newestWal = disk.files().keySet().stream()
                .filter(path -> path.toString().endsWith(".wal"))
                .max(Comparator.naturalOrder());
        var files = disk.files().entrySet().stream()
                .filter(file -> file.getValue().length > 0)
                .filter(file -> newestWal.filter(file.getKey()::equals).isPresent()
                        || file.getKey().toString().endsWith(".snap"))
                .toList();
        if (files.isEmpty()) {
            return null;
        }
        var file = files.get(random.nextInt(files.size()));
        boolean isWal = file.getKey().toString().endsWith(".wal");
        byte[] bytes = file.getValue();
        var bitPosition = isWal ? randomPositionInRecord(bytes, random) : randomPosition(bytes, random);
        if (bitPosition == null) {
            return null;
        }
        disk.flipBit(file.getKey(), bitPosition.offset(), bitPosition.bit());
        return file.getKey();
    }

    private record BitPosition(int offset, int bit) {}

    private static BitPosition randomPosition(byte[] file, Random random) {
        return new BitPosition(random.nextInt(file.length), random.nextInt(8));
    }

    /// Returns a position in a record other than the last, or null if there is none or the flip would make the
    /// record look torn.
    private static @Nullable BitPosition randomPositionInRecord(byte[] wal, Random random) {
        var frames = ByteBuffer.wrap(wal).order(ByteOrder.LITTLE_ENDIAN);
        var starts = new ArrayList<Integer>();
        while (frames.remaining() >= Long.BYTES) {
            long frameHeader = frames.getLong();
            // The length is in the low 7 bytes, the padding in the low 3 bits of the highest.
            long length = frameHeader & (1L << 56) - 1;
            long padded = length + (frameHeader >>> 56 & 7);
            if (length == 0 || padded > frames.remaining()) {
                break;
            }
            starts.add(frames.position());
            frames.position(frames.position() + Math.toIntExact(padded));
        }
        if (starts.size() < 2) {
            return null;
        }
        int record = random.nextInt(starts.size() - 1);
        int from = starts.get(record);
        int to = starts.get(record + 1) - Long.BYTES;
        var bitPosition = new BitPosition(from + random.nextInt(to - from), random.nextInt(8));
        byte[] flipped = wal.clone();
        flipped[bitPosition.offset()] ^= (byte) (1 << bitPosition.bit());
        return looksTorn(flipped, from, to) ? null : bitPosition;
    }

    private static boolean looksTorn(byte[] wal, int from, int to) {
        byte[] zeros = new byte[SECTOR_BYTES];
        for (int offset = from; offset < to; ) {
            int end = Math.min(to, (offset / SECTOR_BYTES + 1) * SECTOR_BYTES);
            if (Arrays.equals(wal, offset, end, zeros, 0, end - offset)) {
                return true;
            }
            offset = end;
        }
        return false;
    }

    /// Checks how a member handles flipped bits in its backend. It uses copies of the disk, so the member
    /// survives.
    public void checkBackendFlips(String name, FakeDisk disk, Random random, BackendFlip.Opener opener)
            throws IOException {
        var flip = BackendFlip.of(name, disk, opener);
        for (int i = 0; flip != null && i < FLIPS_PER_BACKEND; i++) {
            count(flip.run(random));
        }
    }

    static boolean namesFile(Throwable error, Path file) {
        for (var cause = error; cause != null; cause = cause.getCause()) {
            if (String.valueOf(cause.getMessage()).contains(file.getFileName().toString())) {
                return true;
            }
        }
        return false;
    }
}
