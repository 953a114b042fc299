package dev.cetera.lab.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.apply.ReceivedState;
import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.Cursor;
import dev.cetera.bolt.FreelistForm;
import dev.cetera.bolt.ShrinkPolicy;
import dev.cetera.bolt.Tx;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.fuzz.FuzzTarget.Budget;
import dev.cetera.raft.ConfState;
import dev.cetera.raft.EntryType;
import dev.cetera.raft.Snapshot;
import dev.cetera.raft.SnapshotMeta;
import dev.cetera.schema.Replacement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/// Fuzz targets for bolt files and backends.
final class StateTargets {
    private static final Path FILE = Path.of("/db");
    private static final int MAX_STEPS = 20_000;

    /// The cursor step limit for a file that failed the consistency check, whose pages may form a cycle.
    private static final int MAX_STEPS_IF_CORRUPT = 1_000;

    private StateTargets() {}

    // Bolt files

    /// Returns a target that opens a bolt file, checks it, iterates it in both directions and writes to it.
    static FuzzTarget bolt() throws IOException {
        var seeds = List.of(
                boltFile(1024, FreelistForm.STORED, 400),
                boltFile(1024, FreelistForm.NOT_STORED, 400),
                boltFile(4096, FreelistForm.STORED, 3));
        return FuzzTarget.of("bolt", seeds, Set.of(IOException.class), StateTargets::readBolt)
                .withMutations(BoltPages.MUTATION, BoltPages.MUTATION, Havoc.INSTANCE)
                .withRepair(BoltPages::repair)
                .withBudget(new Budget(32L << 20, 400, 4_000));
    }

    private static byte[] boltFile(int pageSize, FreelistForm form, int keys) throws IOException {
        var disk = new FakeDisk(1);
        var options = BoltOptions.DEFAULTS.withPageSize(pageSize).withFreelist(form);
        try (var bolt = Bolt.open(disk, FILE, options)) {
            for (int round = 0; round < 3; round++) {
                try (var tx = bolt.write()) {
                    for (var name : List.of("few", "many", "long")) {
                        var bucket = tx.createBucket(name.getBytes(UTF_8));
                        int count = name.equals("few") ? 2 : name.equals("many") ? keys : 3;
                        for (int i = round; i < count; i++) {
                            byte[] value = new byte[name.equals("long") ? 3000 : i % 40];
                            Arrays.fill(value, (byte) i);
                            bucket.put("key%05d".formatted(i * 7 % count).getBytes(UTF_8), value);
                        }
                        bucket.delete("key00001".getBytes(UTF_8));
                    }
                    tx.commit();
                }
            }
        }
        return disk.bytes(FILE);
    }

    private static String readBolt(byte[] input) throws IOException {
        var disk = new FakeDisk(1);
        disk.put(FILE, input);
        boolean consistent;
        try (var view = Bolt.view(disk, FILE)) {
            consistent = view.check().isEmpty();
            try {
                walk(view, consistent ? MAX_STEPS : MAX_STEPS_IF_CORRUPT);
            } catch (IOException e) {
                if (consistent) {
                    throw new AssertionError("cannot read a file that passed the consistency check", e);
                }
            }
        }
        try (var bolt = Bolt.open(disk, FILE, BoltOptions.DEFAULTS)) {
            List<byte[]> names;
            try (var tx = bolt.read()) {
                names = tx.buckets();
                walk(tx, MAX_STEPS);
            }
            try (var tx = bolt.write()) {
                for (var name : names.subList(0, Math.min(4, names.size()))) {
                    modifyBucket(tx.bucket(name), name);
                }
                var newBucket = tx.createBucket("made".getBytes(UTF_8));
                newBucket.put("key".getBytes(UTF_8), new byte[2000]);
                tx.commit();
            }
            try (var tx = bolt.read()) {
                if (consistent && !tx.check().isEmpty()) {
                    throw new AssertionError("a commit corrupted a consistent file: " + tx.check());
                }
                walk(tx, MAX_STEPS);
            }
            return (consistent ? "consistent " : "open ") + Math.min(3, names.size());
        }
    }

    private static void modifyBucket(
            dev.cetera.bolt.@org.jspecify.annotations.Nullable BucketWriter bucket, byte[] name) throws IOException {
        if (bucket == null) {
            throw new IOException("no bucket " + Arrays.toString(name) + ", yet it is listed");
        }
        var cursor = bucket.cursor();
        var keys = new ArrayList<byte[]>();
        for (boolean hasEntry = cursor.first(); hasEntry && keys.size() < 50; hasEntry = cursor.next()) {
            keys.add(cursor.key());
        }
        try {
            for (int i = 0; i < keys.size(); i++) {
                if (i % 3 == 0) {
                    bucket.delete(keys.get(i));
                } else if (i % 3 == 1) {
                    bucket.put(keys.get(i), new byte[i]);
                }
            }
        } catch (IllegalArgumentException e) {
            // Nested buckets and empty or oversized keys can be read but not written.
            if (!String.valueOf(e.getMessage()).matches("incompatible value|key (required|too large)")) {
                throw e;
            }
        }
        bucket.put("zz".getBytes(UTF_8), name);
    }

    private static void walk(Tx tx, int maxSteps) throws IOException {
        for (var name : tx.buckets()) {
            var bucket = tx.bucket(name);
            if (bucket == null) {
                // The keys are out of order.
                throw new IOException("no bucket " + Arrays.toString(name) + ", yet it is listed");
            }
            var cursor = bucket.cursor();
            int steps = 0;
            for (boolean hasEntry = cursor.first(); hasEntry && steps < maxSteps; hasEntry = cursor.next()) {
                readEntry(cursor);
                steps++;
                if (steps % 64 == 0) {
                    bucket.get(cursor.key());
                    bucket.cursor().seek(cursor.key());
                }
            }
            for (boolean hasEntry = cursor.last(); hasEntry && steps > 0; hasEntry = cursor.prev()) {
                readEntry(cursor);
                steps--;
            }
        }
    }

    private static void readEntry(Cursor cursor) throws IOException {
        if (cursor.key().length + cursor.value().length < 0) {
            throw new AssertionError("impossible");
        }
    }

    // A member's backend

    /// Returns a target that loads a backend as at startup, applies requests, hashes it and defragments it.
    static FuzzTarget database() throws IOException {
        return FuzzTarget.of("database", List.of(database(60)), Set.of(IOException.class), StateTargets::readDatabase)
                .withMutations(BoltPages.MUTATION, BoltPages.MUTATION, StateTargets::mutateRecords)
                .withRepair(BoltPages::repair)
                .withBudget(new Budget(64L << 20, 800, 5_000));
    }

    /// Copies the database into a new file and mutates random records, which yields valid pages with invalid contents.
    private static byte[] mutateRecords(byte[] input, java.util.Random random) {
        var sourceDisk = new FakeDisk(1);
        sourceDisk.put(FILE, input);
        var targetDisk = new FakeDisk(1);
        try (var sourceDb = Bolt.view(sourceDisk, FILE);
                var targetDb = Bolt.open(targetDisk, FILE, BoltOptions.DEFAULTS)) {
            var names = sourceDb.buckets();
            int droppableBucket = random.nextInt(names.size() + 1);
            for (int i = 0; i < names.size(); i++) {
                var bucket = sourceDb.bucket(names.get(i));
                if (bucket == null || (i == droppableBucket && random.nextInt(8) == 0)) {
                    continue;
                }
                boolean isMeta = new String(names.get(i), UTF_8).equals("meta");
                try (var tx = targetDb.write()) {
                    var target = tx.createBucket(names.get(i));
                    var cursor = bucket.cursor();
                    for (boolean hasEntry = cursor.first(); hasEntry; hasEntry = cursor.next()) {
                        boolean mutates = random.nextInt(isMeta ? 4 : 30) == 0;
                        byte[] key = mutates && random.nextBoolean()
                                ? Havoc.INSTANCE.apply(cursor.key(), random)
                                : cursor.key();
                        byte[] value = !mutates
                                ? cursor.value()
                                : isMeta || random.nextInt(3) == 0
                                        ? Havoc.INSTANCE.apply(cursor.value(), random)
                                        : ProtoMutation.INSTANCE.apply(cursor.value(), random);
                        if (key.length > 0) {
                            target.put(key, value);
                        }
                    }
                    tx.commit();
                }
            }
        } catch (IOException e) {
            return BoltPages.MUTATION.apply(input, random);
        }
        try {
            return targetDisk.bytes(FILE);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    static byte[] database(int changes) throws IOException {
        try (var stateMachineFixture = StateMachineFixture.fresh()) {
            for (var request : EntryTargets.requests()) {
                stateMachineFixture.apply(EntryType.NORMAL, request.toByteArray());
            }
            for (int i = 0; i < changes; i++) {
                var put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k" + i % 20))
                        .setValue(ByteString.copyFrom(new byte[i]));
                stateMachineFixture.apply(
                        EntryType.NORMAL,
                        InternalRaftRequest.newBuilder().setPut(put).build().toByteArray());
            }
            stateMachineFixture.backend().commit();
            return stateMachineFixture.disk().bytes(StateMachineFixture.DATABASE);
        }
    }

    private static String readDatabase(byte[] input) throws IOException {
        var disk = new FakeDisk(1);
        disk.put(StateMachineFixture.DATABASE, input);
        try (var stateMachineFixture = StateMachineFixture.openExisting(disk)) {
            var backend = stateMachineFixture.backend();
            for (var request : EntryTargets.requests()) {
                if (stateMachineFixture.index() < Long.MAX_VALUE - 10) {
                    stateMachineFixture.apply(EntryType.NORMAL, request.toByteArray());
                }
            }
            backend.commit();
            int hash = backend.hash();
            backend.defragment();
            if (backend.hash() != hash) {
                throw new AssertionError("defragmentation changed the backend's hash");
            }
            return "alarms "
                    + Math.min(2, stateMachineFixture.machine().alarms().list().size()) + ", leases "
                    + Math.min(2, stateMachineFixture.machine().lessor().size());
        }
    }

    // A database received from another member or restored from a backup

    /// Returns a target that validates a received database. A member must be able to install and use any database
    /// that passes.
    static FuzzTarget receivedDatabase() throws IOException {
        return FuzzTarget.of("received-database", List.of(database(60)), Set.of(IOException.class), input -> {
                    var disk = new FakeDisk(1);
                    var path = Path.of("/received");
                    disk.put(path, input);
                    var snapshot =
                            new Snapshot(new SnapshotMeta(9, 1, ConfState.of(List.of(1L))), DiskTargets.savedV2Store());
                    ReceivedState.check(disk, path, snapshot, _ -> {});
                    return install(disk, path, snapshot);
                })
                .withMutations(BoltPages.MUTATION, StateTargets::mutateRecords, StateTargets::mutateRecords)
                .withRepair(BoltPages::repair)
                .withBudget(new Budget(64L << 20, 800, 5_000));
    }

    private static String install(FakeDisk sourceDisk, Path path, Snapshot snapshot) throws IOException {
        try (var stateMachineFixture = StateMachineFixture.fresh()) {
            stateMachineFixture.disk().put(StateMachineFixture.DIRECTORY.resolve("received"), sourceDisk.bytes(path));
            try (var replacement = Replacement.open(
                    stateMachineFixture.disk(),
                    StateMachineFixture.DIRECTORY.resolve("received"),
                    ShrinkPolicy.NEVER)) {
                stateMachineFixture.machine().install(replacement, snapshot);
            } catch (IOException e) {
                throw new AssertionError("the database passed validation, but cannot be installed", e);
            }
            for (var request : EntryTargets.requests()) {
                stateMachineFixture.applyAfter(stateMachineFixture.backend().consistentIndex(), request.toByteArray());
            }
            stateMachineFixture.backend().commit();
            return "revision " + (stateMachineFixture.machine().store().view().revision() > 60 ? "high" : "low");
        }
    }
}
