package dev.cetera.mvcc;

import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.KeyValue;
import dev.cetera.schema.MetaKey;
import dev.cetera.schema.Revision;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/// A physical compaction, which deletes the records that can no longer be read from the backend. Confined to one thread
/// at a time, never the applier. Compactions run sequentially, in order.
///
/// The index at the time the compaction was accepted determines what is kept: each key's newest revision at or below
/// the compact revision, unless that is a tombstone from an earlier revision. As in etcd 3.4.34 and later, a tombstone
/// exactly at the compact revision is kept, because a watch may still start there and must see the deletion. Nothing is
/// deleted until the scheduled compact revision is committed to the backend, so after a crash the compaction resumes
/// and leaves no gaps.
public final class Compaction {
    /// The record prefix that is read to find its key. Few keys are longer, but many values are.
    private static final int KEY_PREFIX_BYTES = 4096;

    private final Backend backend;
    private final StoreLimits limits;
    private final long revision;
    /// The generation of the backend that the index belongs to.
    private final long generation;
    private final @Nullable CompactionHasher hasher;
    private KeyIndex.@Nullable Root root;
    private byte[] next = Revision.putKey(0, 0);
    private long removedRecords;

    Compaction(
            Backend backend, StoreLimits limits, long revision, KeyIndex.Root root, @Nullable CompactionHasher hasher) {
        this.hasher = hasher;
        this.backend = backend;
        this.limits = limits;
        this.generation = backend.generation();
        this.revision = revision;
        this.root = root;
    }

    public long revision() {
        return revision;
    }

    /// Returns the number of records removed so far.
    public long removed() {
        return removedRecords;
    }

    /// Returns whether the backend was replaced, which aborts this compaction. The new backend records its own
    /// compaction progress.
    public boolean isOverthrown() {
        return backend.generation() != generation;
    }

    /// Durably removes one batch. The caller may pause between steps. Does nothing until the entry that requested
    /// the compaction has been applied completely.
    ///
    /// @return true if there is more to do
    public boolean step() throws IOException {
        return step(limits.compactedRevisions());
    }

    boolean step(int batch) throws IOException {
        if (root == null || isOverthrown()) {
            root = null;
            return false;
        }
        if (!isScheduledInBackend()) {
            backend.commit();
            if (!isScheduledInBackend()) {
                return true;
            }
        }
        var removed = new ArrayList<byte[]>();
        var seen = 0;
        var bytes = 0L;
        var maxBytes = limits.compactedBytes();
        var resumeKey = next;
        try (var snapshot = backend.snapshot()) {
            if (snapshot.generation() != generation) {
                return true;
            }
            var cursor = snapshot.cursor(Bucket.KEY);
            for (var more = cursor.seek(next); more && seen < batch && bytes < maxBytes; more = cursor.next()) {
                var key = cursor.key();
                if (Revision.mainOf(key) > revision) {
                    break;
                }
                seen++;
                resumeKey = Revision.putKey(Revision.mainOf(key), Revision.subOf(key) + 1);
                var record = cursor.valueInPlace();
                bytes += record.byteSize();
                boolean retained = isRetained(root, key, record);
                if (hasher != null) {
                    hasher.add(key, record, retained);
                }
                if (!retained) {
                    removed.add(key);
                }
            }
        }
        var done = seen < batch && bytes < maxBytes;
        if (!backend.purge(generation, removed, done ? new Revision(revision, 0) : null)) {
            return true;
        }
        removedRecords += removed.size();
        // Advance only after the purge, so that a step that failed for lack of disk space can be retried.
        next = resumeKey;
        if (done) {
            root = null;
            if (hasher != null) {
                hasher.finish();
            }
        }
        return !done;
    }

    private boolean isRetained(KeyIndex.Root index, byte[] revisionKey, MemorySegment record) {
        var main = Revision.mainOf(revisionKey);
        if (Revision.isTombstone(revisionKey) && main != revision) {
            return false;
        }
        var newest = index.get(keyOf(record));
        var version = newest == null ? null : newest.asOf(revision);
        return version != null && version.main == main && version.sub() == Revision.subOf(revisionKey);
    }

    private static byte[] keyOf(MemorySegment record) {
        var prefix = KeyValue.of(bytes(record, Math.min(KEY_PREFIX_BYTES, record.byteSize())));
        return (prefix.beginsWithKey() ? prefix : KeyValue.of(bytes(record, record.byteSize()))).key();
    }

    private static byte[] bytes(MemorySegment record, long first) {
        return record.asSlice(0, first).toArray(ValueLayout.JAVA_BYTE);
    }

    private boolean isScheduledInBackend() throws IOException {
        try (var snapshot = backend.snapshot()) {
            var scheduled = snapshot.get(Bucket.META, MetaKey.SCHEDULED_COMPACTION.bytes());
            return scheduled != null && Revision.mainOf(scheduled) >= revision;
        }
    }
}
