package dev.cetera.lab.sim;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BoltOptions;
import dev.cetera.bolt.BucketWriter;
import dev.cetera.bolt.WriteTx;
import dev.cetera.disk.DiskFullException;
import dev.cetera.disk.FakeDisk;
import dev.cetera.disk.Fault;
import dev.cetera.disk.SimulatedCrash;
import dev.cetera.lab.sim.event.SimThread;
import dev.cetera.lab.sim.event.SimulationFailure;
import dev.cetera.lab.sim.event.StepDisk;
import dev.cetera.lab.sim.host.SimLimits;
import dev.cetera.lab.sim.reference.ReferenceLog;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.RecordSums;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/// Simulates a bolt file without a member, from one seed. Each commit makes hundreds of changes across a three-level
/// tree, with `kill -9`, failed syncs and power losses in between. The run ends with a full disk and a long-lived
/// reader during shrinking. Members cover little of this: they change a few pages at a time, nearly always the last
/// ones, and rarely merge branches. Confined to one thread.
public final class FileSimulation {
    private static final Path FILE = Path.of("/file");
    private static final byte[] BUCKET = {'b'};
    private static final int PAGE_BYTES = 1024;
    private static final BoltOptions OPTIONS =
            BoltOptions.DEFAULTS.withPageSize(PAGE_BYTES).withShrinkPolicy(SimLimits.SHRINK_POLICY);

    private static final int RESTARTS = 4;
    private static final int COMMITS = 8;
    private static final int KEYS = 1_500;

    /// One in this many process lifetimes ends with a failed sync, unless it crashes first.
    private static final int FAILED_SYNC_ONE_IN = 3;

    /// One in this many process lifetimes starts a page map, which the file keeps from then on.
    private static final int PAGE_MAP_ONE_IN = 4;

    /// The number of disk operations that reopening a file takes before the first commit.
    private static final int OPEN_OPERATIONS = 3;

    /// The key size, chosen so that a branch page has about a dozen children.
    private static final int KEY_BYTES = 40;

    /// The number of keys left at the end.
    private static final int REMAINING_KEYS = 20;

    /// The number of shrink steps while a reader is open; more than enough to truncate everything allowed.
    private static final int SHRINK_STEPS_WITH_READER = 60;

    /// The number of shrink steps after which an idle file has reached its minimum size.
    private static final int SHRINK_STEPS_IDLE = 300;

    /// The offset of the transaction ID in a meta page.
    private static final int TXID_OFFSET = 64;

    /// One in this many seeds has a file with more rows than defragmentation copies in one commit.
    private static final int LARGE_FILE_ONE_IN = 20;

    private static final int MANY_ROWS = 10_001;

    private final Random random;
    private FakeDisk disk;

    /// The contents as of the last completed commit.
    private SortedMap<Integer, Integer> committed = new TreeMap<>();

    /// The contents as of the last attempted commit.
    private SortedMap<Integer, Integer> attempted = committed;

    private FileSimulation(long seed) {
        random = new Random(seed);
        disk = new FakeDisk(random.nextLong());
    }

    /// Runs one seed.
    ///
    /// @throws SimulationFailure if the file violates a guarantee
    public static void run(long seed) {
        var simulation = new FileSimulation(seed);
        try {
            simulation.run();
        } catch (Exception | Error e) {
            throw SimulationFailure.ofStorageSimulation(seed, () -> run(seed), e, simulation.disk);
        }
    }

    private void run() throws IOException {
        boolean unsynced = false;
        for (int restart = 0; restart < RESTARTS; restart++) {
            runUntilCrash(
                    unsynced ? OPEN_OPERATIONS + random.nextInt(8) : random.nextInt(random.nextBoolean() ? 300 : 30));
            unsynced = !disk.failedSyncs().isEmpty();
            disk = unsynced || random.nextInt(3) == 0 ? disk.kill() : disk.crash();
        }
        try (var bolt = open()) {
            changeOnFullDisk(bolt);
            deleteMostKeys(bolt);
            shrinkWhileRead(bolt);
            for (int i = 0; i < SHRINK_STEPS_IDLE; i++) {
                var _ = bolt.shrink();
            }
            checkSpaceUsage(bolt);
        }
        open().close(); // fails if the file is still locked
        if (random.nextInt(LARGE_FILE_ONE_IN) == 0) {
            defragmentLarge();
        }
    }

    /// Commits changes until the disk crashes or a sync fails. After a failed sync, the next process still reads
    /// the unsynced data, which only a power loss removes. That power loss is therefore scheduled early, when the
    /// freed pages are reused.
    ///
    /// @param operations the number of disk operations before the crash
    private void runUntilCrash(int operations) throws IOException {
        disk.failAt(disk.operations() + 1 + operations, Fault.CRASH);
        if (random.nextInt(FAILED_SYNC_ONE_IN) == 0) {
            int[] syncsBeforeFailure = {random.nextInt(random.nextBoolean() ? 3 : 2 * COMMITS)};
            disk.failNextSync(_ -> syncsBeforeFailure[0]-- == 0);
        }
        try (var bolt = open()) {
            for (int i = 0; i < COMMITS; i++) {
                commitRandomChanges(bolt);
            }
        } catch (SimulatedCrash _) {
            // Expected; the next lifetime recovers from what is on disk.
        } catch (IOException e) {
            if (disk.failedSyncs().isEmpty()) {
                throw e;
            }
        }
    }

    /// Opens the file and checks that committed data is present and that an interrupted commit is atomic.
    private Bolt open() throws IOException {
        var bolt = Bolt.open(disk, FILE, random.nextInt(PAGE_MAP_ONE_IN) == 0 ? OPTIONS.withPageMapFrom(0) : OPTIONS);
        var actual = contents(bolt);
        ReferenceLog.check(
                actual.equals(committed) || actual.equals(attempted),
                () -> "a backend file does not hold what was committed to it");
        committed = actual;
        attempted = actual;
        return bolt;
    }

    /// Puts random keys or deletes most of a range, so that pages are split, merged and freed at every level.
    private void commitRandomChanges(Bolt bolt) throws IOException {
        var newContents = new TreeMap<>(committed);
        try (var tx = bolt.write()) {
            var bucket = tx.createBucket(BUCKET);
            boolean deletes = random.nextBoolean();
            if (deletes) {
                int from = random.nextInt(KEYS);
                for (int key :
                        List.copyOf(newContents.subMap(from, from + KEYS / 3).keySet())) {
                    if (random.nextInt(60) != 0) {
                        bucket.delete(key(key));
                        newContents.remove(key);
                    }
                }
            }
            for (int i = random.nextInt(deletes ? 30 : 900); i > 0; i--) {
                put(bucket, newContents, random.nextInt(KEYS), random.nextInt());
            }
            commit(bolt, tx, newContents);
        }
    }

    /// Commits on a full disk. Only pages that are already free are available, and an open reader pins newly freed
    /// ones. A commit that runs out of pages must change nothing and leak none.
    private void changeOnFullDisk(Bolt bolt) throws IOException {
        disk.limitCapacity(0);
        try (var _ = bolt.read()) {
            for (int i = 0; i < COMMITS; i++) {
                try {
                    commitRandomChanges(bolt);
                } catch (DiskFullException _) {
                    // The commit was rolled back.
                }
            }
        }
        disk.limitCapacity(Long.MAX_VALUE);
    }

    private void deleteMostKeys(Bolt bolt) throws IOException {
        var remaining = new TreeMap<Integer, Integer>();
        try (var tx = bolt.write()) {
            var bucket = tx.createBucket(BUCKET);
            for (int key : committed.keySet()) {
                bucket.delete(key(key));
            }
            for (int key = 0; key < REMAINING_KEYS; key++) {
                put(bucket, remaining, key, 1);
            }
            commit(bolt, tx, remaining);
        }
    }

    /// Checks that shrinking does not truncate an open reader's view. Reading a mapped file past its end kills the
    /// process, and a reader that copies the file reads its free pages too.
    private void shrinkWhileRead(Bolt bolt) throws IOException {
        try (var image = bolt.read()) {
            for (int i = 0; i < SHRINK_STEPS_WITH_READER; i++) {
                var _ = bolt.shrink();
            }
            long bytes = disk.size(FILE);
            ReferenceLog.check(
                    bytes >= image.size(),
                    () -> "a backend file is cut to " + bytes + " bytes while " + image.size() + " are read");
        }
    }

    private void commit(Bolt bolt, WriteTx tx, SortedMap<Integer, Integer> newContents) throws IOException {
        attempted = newContents;
        tx.commit();
        committed = newContents;
        ReferenceLog.check(contents(bolt).equals(newContents), () -> "a commit to a backend file has wrong contents");
    }

    private static void put(BucketWriter bucket, SortedMap<Integer, Integer> model, int key, int value)
            throws IOException {
        bucket.put(key(key), value(value));
        model.put(key, value);
    }

    private static byte[] key(int key) {
        return ByteBuffer.allocate(KEY_BYTES).putInt(key).array();
    }

    /// Returns a value of varying length; some span several pages.
    private static byte[] value(int value) {
        int length = (value & 0xff) == 0 ? 3 * PAGE_BYTES : Integer.BYTES + (value >>> 8 & 63);
        return ByteBuffer.allocate(length).putInt(value).array();
    }

    private static SortedMap<Integer, Integer> contents(Bolt bolt) throws IOException {
        var contents = new TreeMap<Integer, Integer>();
        try (var tx = bolt.read()) {
            var bucket = tx.bucket(BUCKET);
            if (bucket != null) {
                var cursor = bucket.cursor();
                while (cursor.next()) {
                    contents.put(
                            ByteBuffer.wrap(cursor.key()).getInt(),
                            ByteBuffer.wrap(cursor.value()).getInt());
                }
            }
        }
        return contents;
    }

    /// Checks a defragmentation that needs several commits to copy one bucket, while revisions are appended and
    /// purged and a small bucket changes. A reference backend receives the same changes.
    private void defragmentLarge() throws IOException {
        try (var backend = Backend.open(new StepDisk(new FakeDisk(1)), FILE);
                var reference = Backend.open(new FakeDisk(1), FILE)) {
            var backends = List.of(backend, reference);
            append(backends, MANY_ROWS);
            var defragmentation = new SimThread(() -> defragment(backend));
            try {
                while (step(defragmentation)) {
                    // A commit lets the defragmentation run until it releases its lock, so some steps have none.
                    if (random.nextBoolean()) {
                        append(backends, 1 + random.nextInt(20));
                        var purged = List.of(Revision.putKey(1 + random.nextInt(MANY_ROWS), 0));
                        if (backend.purge(backend.generation(), purged, RecordSums.EMPTY, null)) {
                            var _ = reference.purge(reference.generation(), purged, RecordSums.EMPTY, null);
                        }
                    }
                }
            } finally {
                defragmentation.finish();
            }
            ReferenceLog.check(
                    backend.hash() == reference.hash(), () -> "a backend file is changed by defragmentation");
        }
    }

    private static void append(List<Backend> backends, int rows) throws IOException {
        for (var backend : backends) {
            int last = (int) backend.committedRevision() + rows;
            for (int revision = last - rows + 1; revision <= last; revision++) {
                backend.put(Bucket.KEY, Revision.putKey(revision, 0), value(revision));
            }
            backend.put(Bucket.LEASE, key(last), value(last));
            backend.consistentIndex(last);
            backend.commit();
        }
    }

    private static void defragment(Backend backend) {
        try {
            backend.defragment();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean step(SimThread thread) {
        try {
            return thread.step();
        } catch (Throwable e) {
            throw new IllegalStateException("a defragmentation failed", e);
        }
    }

    /// Checks that every page is in use or free, that the file is not much larger than its contents, and that the
    /// meta pages hold the last two commits.
    private void checkSpaceUsage(Bolt bolt) throws IOException {
        try (var tx = bolt.write()) {
            var findings = tx.check();
            ReferenceLog.check(findings.isEmpty(), () -> "a backend file is inconsistent: " + findings.getFirst());
        }
        long totalPages = bolt.size() / PAGE_BYTES;
        long usedPages = bolt.sizeInUse() / PAGE_BYTES;
        ReferenceLog.check(
                totalPages <= 2 * usedPages + 64,
                () -> "a backend file has " + totalPages + " pages for " + usedPages + " in use");
        long bytes = disk.size(FILE);
        ReferenceLog.check(
                bytes <= 2 * bolt.size() + (64 << 10),
                () -> "a backend file of " + totalPages + " pages takes " + bytes + " bytes on the disk");
        var pages = ByteBuffer.wrap(disk.bytes(FILE)).order(ByteOrder.LITTLE_ENDIAN);
        long txidDistance = Math.abs(pages.getLong(TXID_OFFSET) - pages.getLong(PAGE_BYTES + TXID_OFFSET));
        ReferenceLog.check(
                txidDistance == 1, () -> "the meta pages of a backend file are " + txidDistance + " commits apart");
    }
}
