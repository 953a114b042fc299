package dev.cetera.mvcc;

import dev.cetera.disk.NoSyncDisk;
import dev.cetera.schema.Backend;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/// Measures reads of a store with 100,000 keys in the backend and 5,000 in the tail. Keys have 8 bytes and values 256.
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class StoreBench {
    static final int RANGE_KEYS = 1000;

    private static final int BACKEND_KEYS = 100_000;
    private static final int TAIL_KEYS = 5_000;

    private NoSyncDisk disk;
    private Backend backend;
    private Store store;
    private final SplittableRandom random = new SplittableRandom(1);

    @Setup
    public void open() throws IOException {
        disk = new NoSyncDisk();
        backend = Backend.open(disk, disk.directory().resolve("db"));
        store = Store.restore(backend).store();
        var value = new byte[256];
        for (int i = 0; i < BACKEND_KEYS + TAIL_KEYS; i++) {
            if (i == BACKEND_KEYS) {
                backend.consistentIndex(i);
                backend.commit();
            }
            var txn = store.begin();
            txn.put(key(i), value, 0);
            if (txn.end().revision() != i + 2) {
                throw new IllegalStateException("the store is not as it should be");
            }
        }
    }

    @TearDown
    public void close() throws IOException {
        backend.close();
        disk.close();
    }

    @Benchmark
    public Outcome<RangeResult> getFromFile() throws IOException {
        return store.range(RangeQuery.singleKey(key(random.nextInt(BACKEND_KEYS))));
    }

    @Benchmark
    public Outcome<RangeResult> getFromMemory() throws IOException {
        return store.range(RangeQuery.singleKey(key(BACKEND_KEYS + random.nextInt(TAIL_KEYS))));
    }

    /// An operation is one key of a list of a thousand.
    @Benchmark
    @OperationsPerInvocation(RANGE_KEYS)
    public Outcome<RangeResult> list() throws IOException {
        int first = random.nextInt(BACKEND_KEYS - RANGE_KEYS);
        return store.range(RangeQuery.between(key(first), key(first + RANGE_KEYS)));
    }

    private static byte[] key(int n) {
        return ByteBuffer.allocate(8).putLong(n).array();
    }
}
