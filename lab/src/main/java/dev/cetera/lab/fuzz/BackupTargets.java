package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cetera.ctl.backup.BackupException;
import dev.cetera.ctl.backup.BackupWriter;
import dev.cetera.ctl.backup.Catalog;
import dev.cetera.ctl.backup.LogVisitor;
import dev.cetera.ctl.backup.Position;
import dev.cetera.ctl.backup.RecordedHash;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.fuzz.FuzzTarget.Budget;
import dev.cetera.schema.KeyValue;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.zip.CRC32C;
import java.util.zip.DeflaterInputStream;
import java.util.zip.InflaterInputStream;

/// Fuzz targets for the log segments of a continuous backup. The offsets follow `docs/design/backup.md`.
final class BackupTargets {
    private static final Path DIRECTORY = Path.of("/backup");
    private static final Path SEGMENT = DIRECTORY.resolve("00000001-0000000000000000001.log");
    private static final int COMMIT_OFFSET = 44;
    private static final int BLOCKS_OFFSET = 156;
    private static final int BLOCK_HEADER_BYTES = 24;

    private BackupTargets() {}

    /// Returns a target that lists and reads one segment, appends to it and reads it again.
    static FuzzTarget segment() throws IOException {
        return FuzzTarget.of(
                        "backup-log",
                        List.of(seedSegment(1), seedSegment(3)),
                        Set.of(BackupException.class),
                        BackupTargets::read)
                .withMutations(BackupTargets::mutateRecords)
                .withRepair(BackupTargets::repair)
                // zlib expands data by at most about 1000:1, and each of the three reads copies the result a few times.
                .withBudget(new Budget(8L << 20, 20_000, 2_000));
    }

    private static byte[] seedSegment(int commits) throws IOException {
        var disk = new FakeDisk(1);
        try (var writer = BackupWriter.open(disk, DIRECTORY, _ -> {})) {
            writer.startChain(7, new Position(1, 0, null, 1000, 1));
            for (int i = 0; i < commits; i++) {
                append(writer);
            }
        }
        return disk.bytes(SEGMENT);
    }

    private static void append(BackupWriter writer) throws IOException {
        long revision = writer.committed().end().revision() + 1;
        var key = "key".getBytes(UTF_8);
        writer.change(false, KeyValue.put(key, revision, revision, 1, key, 5).encoded());
        writer.change(true, KeyValue.tombstone(key).encoded());
        writer.endRevision(2000, 1000);
        writer.lease(5, 60);
        writer.hash(new RecordedHash(revision, -1, 99));
        writer.commit(new Position(revision, 0, new Position.Digest(1, 2), 2000, revision));
    }

    private static String read(byte[] input) throws IOException {
        var disk = new FakeDisk(1);
        disk.put(SEGMENT, input);
        int revisions = countRevisions(disk);
        try (var writer = BackupWriter.open(disk, DIRECTORY, _ -> {})) {
            if (writer.gap() != null) {
                throw new AssertionError("a readable log cannot be continued: " + writer.gap());
            }
            append(writer);
        }
        try {
            if (countRevisions(disk) == revisions + 1) {
                return "revisions " + Math.min(3, revisions);
            }
        } catch (BackupException e) {
            throw new AssertionError("appending damaged the log", e);
        }
        throw new AssertionError("the appended revision is missing");
    }

    private static int countRevisions(FakeDisk disk) throws IOException {
        var revisions = new ArrayList<Long>();
        Catalog.read(disk, DIRECTORY).chains().getFirst().read(disk, 1, new LogVisitor() {
            @Override
            public boolean endOfRevision(long revision, long receivedMillis, long completeMillis) {
                if (revision != revisions.size() + 2L) {
                    throw new AssertionError("revision " + revision + " after " + revisions);
                }
                return revisions.add(revision);
            }
        });
        return revisions.size();
    }

    /// Mutates the uncompressed records of the first block, and drops the other blocks.
    private static byte[] mutateRecords(byte[] file, Random random) {
        int start = BLOCKS_OFFSET + BLOCK_HEADER_BYTES;
        byte[] records;
        try (var in =
                new InflaterInputStream(new ByteArrayInputStream(file, start, Math.max(0, file.length - start)))) {
            records = Havoc.INSTANCE.apply(in.readNBytes(1 << 20), random);
        } catch (IOException e) {
            return file;
        }
        try (var in = new DeflaterInputStream(new ByteArrayInputStream(records))) {
            var data = in.readAllBytes();
            var mutated =
                    ByteBuffer.allocate(start + data.length).put(file, 0, start).put(data);
            mutated.putLong(COMMIT_OFFSET, mutated.capacity())
                    .putLong(COMMIT_OFFSET + 8, mutated.getLong(BLOCKS_OFFSET + 8));
            return repair(mutated.putInt(BLOCKS_OFFSET, data.length)
                    .putInt(BLOCKS_OFFSET + 4, records.length)
                    .array());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] repair(byte[] input) {
        if (input.length < BLOCKS_OFFSET) {
            return input;
        }
        var file = ByteBuffer.wrap(input.clone());
        int[] boundaries = {0, 16, COMMIT_OFFSET, 100, BLOCKS_OFFSET};
        for (int i = 1; i < boundaries.length; i++) {
            file.putInt(boundaries[i] - 4, checksum(file, boundaries[i - 1], boundaries[i] - boundaries[i - 1] - 4));
        }
        for (int offset = BLOCKS_OFFSET; offset + BLOCK_HEADER_BYTES <= input.length; ) {
            int length = Math.clamp(file.getInt(offset), 0, input.length - offset - BLOCK_HEADER_BYTES);
            file.putInt(offset + 16, checksum(file, offset + BLOCK_HEADER_BYTES, length));
            file.putInt(offset + 20, checksum(file, offset, 20));
            offset += BLOCK_HEADER_BYTES + length;
        }
        return file.array();
    }

    private static int checksum(ByteBuffer file, int offset, int length) {
        var crc = new CRC32C();
        crc.update(file.slice(offset, length));
        return (int) crc.getValue();
    }
}
