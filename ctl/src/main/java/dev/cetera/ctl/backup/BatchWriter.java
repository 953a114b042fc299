package dev.cetera.ctl.backup;

import dev.cetera.bolt.Bolt;
import dev.cetera.bolt.BucketWriter;
import dev.cetera.bolt.WriteTx;
import dev.cetera.schema.Bucket;
import java.io.IOException;

/// Writes to a backend in transactions of bounded size. Closing rolls back uncommitted changes. Confined to one thread.
final class BatchWriter implements AutoCloseable {
    private static final long BATCH_BYTES = 4 << 20;

    /// The estimated memory overhead per change: its share of a dirty page.
    private static final int CHANGE_BYTES = 1024;

    private final Bolt bolt;
    private WriteTx tx;
    private long bytes;

    BatchWriter(Bolt bolt) throws IOException {
        this.bolt = bolt;
        this.tx = bolt.write();
    }

    boolean contains(Bucket bucket, byte[] key) throws IOException {
        return bucket(bucket).get(key) != null;
    }

    void put(Bucket bucket, byte[] key, byte[] value) throws IOException {
        bucket(bucket).put(key, value);
        countChange(value.length);
    }

    void delete(Bucket bucket, byte[] key) throws IOException {
        bucket(bucket).delete(key);
        countChange(0);
    }

    void commit() throws IOException {
        tx.commit();
        tx = bolt.write();
        bytes = 0;
    }

    private BucketWriter bucket(Bucket name) throws IOException {
        var bucket = tx.createBucket(name.bytes());
        if (name == Bucket.KEY) {
            bucket.setFillPercent(0.9); // keys are appended in ascending order
        }
        return bucket;
    }

    private void countChange(int valueBytes) throws IOException {
        bytes += CHANGE_BYTES + valueBytes;
        if (bytes >= BATCH_BYTES) {
            commit();
        }
    }

    @Override
    public void close() {
        tx.close();
    }
}
