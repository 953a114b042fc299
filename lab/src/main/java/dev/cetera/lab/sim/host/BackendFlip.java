package dev.cetera.lab.sim.host;

import static dev.cetera.lab.sim.reference.ReferenceLog.check;

import com.google.protobuf.ByteString;
import dev.cetera.apply.StateMachine;
import dev.cetera.disk.FakeDisk;
import dev.cetera.lab.check.ReplicaConsistency;
import dev.cetera.mvcc.History;
import dev.cetera.mvcc.RangeQuery;
import dev.cetera.mvcc.ReadPin;
import dev.cetera.node.StartException;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.snapshot.BackendSnapshotSource;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Starts a member on copies of a disk, each with a flipped bit in the backend. Every read must return what it
/// returns on the intact copy, or fail with an error that names the file. Confined to the simulation thread.
public final class BackendFlip {
    /// Opens a member on a disk other than its own.
    @FunctionalInterface
    public interface Opener {
        Engine open(FakeDisk disk) throws IOException;
    }

    /// A read whose results can be compared with `equals`.
    @FunctionalInterface
    private interface Read {
        Object apply(StateMachine machine) throws IOException;
    }

    private static final RangeQuery ALL_KEYS = RangeQuery.between(new byte[] {0}, new byte[] {0});

    private final String name;
    private final FakeDisk disk;
    private final Opener opener;
    private final BoltRegions regions;
    private final long consistentIndex;
    private final Map<String, Read> reads = new LinkedHashMap<>();
    private final Map<String, Object> expected = new TreeMap<>();

    private BackendFlip(String name, FakeDisk disk, Opener opener, StateMachine intact) throws IOException {
        this.name = name;
        this.disk = disk;
        this.opener = opener;
        regions = new BoltRegions(disk.bytes(Host.BACKEND));
        consistentIndex = intact.backend().consistentIndex();
        long oldestRevision = Math.max(1, intact.store().view().compactRevision());
        long middleRevision = (oldestRevision + intact.store().view().revision()) / 2;
        reads.put("keys", machine -> machine.store().range(ALL_KEYS));
        reads.put("oldest keys", machine -> machine.store().range(ALL_KEYS.atRevision(oldestRevision)));
        reads.put(
                "history",
                machine -> machine.store()
                        .history(
                                oldestRevision, new History.Limits(Integer.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE)));
        reads.put(
                "recent history",
                machine -> machine.store()
                        .history(
                                middleRevision, new History.Limits(Integer.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE)));
        reads.put("leases", BackendFlip::leases);
        reads.put("accounts", machine -> StateChecks.authState(machine.authStore()));
        reads.put("alarms", machine -> machine.alarms().list());
        reads.put("snapshot", BackendFlip::snapshotContents);
        for (var read : reads.entrySet()) {
            expected.put(read.getKey(), read.getValue().apply(intact));
        }
    }

    /// Returns null if the backend has no checksums yet, or a start would not use it.
    static @Nullable BackendFlip of(String name, FakeDisk original, Opener opener) throws IOException {
        var disk = original.copy();
        disk.limitCapacity(Long.MAX_VALUE); // one fault at a time
        try (var file = Snapshot.of(disk, Host.BACKEND)) {
            if (IndexChecks.checkpoint(file).isEmpty()
                    || disk.list(Host.SNAPSHOTS).stream().anyMatch(fileName -> fileName.endsWith(".snap.db"))) {
                return null;
            }
        }
        Engine intact;
        try {
            intact = opener.open(disk.copy());
        } catch (StartException _) {
            return null; // a member that is still joining needs its peers
        }
        try {
            return new BackendFlip(name, disk, opener, intact.machine());
        } finally {
            intact.close();
        }
    }

    /// Tries one flip.
    BitFlips.Outcome run(Random random) throws IOException {
        var region = regions.pickRandom(random);
        int offset = region.offset() + random.nextInt(region.length());
        int bit = random.nextInt(8);
        var description =
                name + ", with bit " + bit + " flipped at offset " + offset + " of its backend, in " + region + ",";
        var corrupted = disk.copy();
        corrupted.flipBit(Host.BACKEND, offset, bit);
        Engine engine;
        try {
            engine = opener.open(corrupted);
        } catch (IOException e) {
            requireNamesFile(description, e);
            return BitFlips.Outcome.REFUSED;
        }
        try {
            return read(description, region.kind(), engine.machine());
        } catch (RuntimeException e) {
            throw new IllegalStateException(description + " fails without naming the file", e);
        } finally {
            engine.shutdown().fail(new IOException("the trial is over"));
            engine.close();
        }
    }

    private BitFlips.Outcome read(String description, BoltRegions.Kind kind, StateMachine machine) throws IOException {
        if (kind == BoltRegions.Kind.META && machine.backend().consistentIndex() < consistentIndex) {
            // As after a torn write, the previous commit is used, and the WAL has the rest.
            IndexChecks.verify(machine);
            return BitFlips.Outcome.HARMLESS;
        }
        boolean detected = false;
        for (var read : reads.entrySet()) {
            try {
                var actual = read.getValue().apply(machine);
                check(
                        Objects.equals(normalize(kind, actual), normalize(kind, expected.get(read.getKey()))),
                        () -> description + " serves wrong data as its " + read.getKey() + ": " + actual);
            } catch (IOException e) {
                requireNamesFile(description, e);
                detected = true;
            }
        }
        try {
            IndexChecks.scrub(machine.store());
            check(kind != BoltRegions.Kind.ROW, () -> description + " passes a scrub");
        } catch (IOException e) {
            requireNamesFile(description, e);
            detected = true;
        }
        return detected ? BitFlips.Outcome.DETECTED : BitFlips.Outcome.HARMLESS;
    }

    /// Omits the membership rows after a flip in a meta page. The previous commit may have the same index and other
    /// such rows, because older releases rewrite them while they replay the log.
    private static @Nullable Object normalize(BoltRegions.Kind kind, @Nullable Object result) {
        if (kind != BoltRegions.Kind.META || !(result instanceof ReplicaConsistency.Digest digest)) {
            return result;
        }
        var buckets = new TreeMap<>(digest.buckets());
        buckets.keySet().removeAll(List.of(Bucket.MEMBERS, Bucket.MEMBERS_REMOVED));
        return new ReplicaConsistency.Digest(digest.member(), digest.index(), buckets);
    }

    private static void requireNamesFile(String description, IOException error) {
        check(BitFlips.namesFile(error, Host.BACKEND), () -> description + " does not name the file: " + error);
    }

    private static Object leases(StateMachine machine) {
        var leases = new TreeMap<Long, Object>();
        for (long id : machine.lessor().list()) {
            var keys =
                    machine.lessor().timeToLiveWithKeys(id, 0).keys().stream().map(ByteString::copyFrom);
            leases.put(id, keys.toList());
        }
        return leases;
    }

    /// Returns the contents of the image that the member would send.
    private static Object snapshotContents(StateMachine machine) throws IOException {
        var snapshot = machine.backend().snapshot();
        var source = new BackendSnapshotSource(
                snapshot, machine.store().pins().pin(ReadPin.Kind.DOWNLOAD, snapshot), _ -> {}, _ -> {});
        var image = ByteBuffer.allocate(Math.toIntExact(source.size()));
        try {
            while (image.hasRemaining()) {
                var _ = source.read(image);
            }
        } finally {
            source.close();
        }
        var received = new FakeDisk(0);
        received.put(Host.BACKEND, image.array());
        try (var file = Snapshot.of(received, Host.BACKEND)) {
            for (var bucket : Bucket.values()) {
                var cursor = file.cursor(bucket);
                while (cursor.next()) {
                    if (file.get(bucket, cursor.key()) == null) {
                        return "a lookup misses a row of bucket " + bucket;
                    }
                }
            }
            return ReplicaConsistency.of("image", received, Host.BACKEND);
        } catch (IOException e) {
            return e.toString();
        }
    }
}
