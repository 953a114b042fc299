package dev.cetera.ctl.backup.revert;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.ctl.snapshot.ScratchFile;
import dev.cetera.ctl.snapshot.ScratchTable;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The steps that return a prefix to its past keys. The caller [adds][#addPast] those keys, then [compares][#compare]
/// them with the cluster once. Keys and steps are kept outside the heap. Confined to one thread.
public final class RevertPlan implements Closeable {
    private static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();
    private static final long LEASE_EXISTS = 1;
    private static final long LEASE_ENDED = 2;

    /// Receives the steps in order.
    public interface Visitor {
        void accept(Step step) throws IOException;
    }

    private final LivePrefix cluster;
    private final ScratchFile pastKeys;
    private final ScratchFile creations;
    private final ScratchTable leases;
    private final ScratchFile steps;
    private final Map<Step.Action, Long> counts = new EnumMap<>(Step.Action.class);
    private ByteString lastPastKey = ByteString.EMPTY;
    private boolean hasForeignLeases;
    private long leasedDeletes;

    /// Creates an empty plan.
    ///
    /// @param scratch a directory for temporary files
    public RevertPlan(LivePrefix cluster, Path scratch) {
        this.cluster = cluster;
        this.pastKeys = new ScratchFile(scratch);
        this.creations = new ScratchFile(scratch);
        this.leases = new ScratchTable(scratch);
        this.steps = new ScratchFile(scratch);
    }

    /// Adds the next past key. In any other order than that of the keys, the merge would delete keys that should stay.
    public void addPast(KeyValue keyValue) throws IOException {
        if (KEY_ORDER.compare(lastPastKey, keyValue.getKey()) >= 0) {
            throw new IllegalArgumentException("the past keys are not in order");
        }
        lastPastKey = keyValue.getKey();
        var _ = pastKeys.add(keyValue.toByteArray());
    }

    /// Treats all past leases as ended. An ID of another cluster may name an unrelated lease, whose end would
    /// delete the key.
    public void distrustLeases() {
        hasForeignLeases = true;
    }

    /// Merges the past keys with the live ones. The keys to create follow all other steps.
    public void compare() throws IOException {
        var past = new PastKeys();
        cluster.scan(0, live -> {
            var old = past.seek(live.getKey());
            if (old == null) {
                leasedDeletes += live.getLease() == 0 ? 0 : 1;
                add(
                        Step.Action.DELETE,
                        KeyValue.newBuilder().setKey(live.getKey()).build(),
                        live.getModRevision());
            } else if (!Step.isSame(old, live)) {
                add(Step.Action.CHANGE, old, live.getModRevision());
            }
        });
        var _ = past.seek(null);
    }

    /// A position among the past keys.
    private final class PastKeys {
        private final ScratchFile.Reader reader = pastKeys.reader();
        private @Nullable KeyValue next;

        PastKeys() throws IOException {
            advance();
        }

        /// Plans to create the keys before a live key, or all for null, and returns that key's past if it has one.
        @Nullable
        KeyValue seek(@Nullable ByteString key) throws IOException {
            while (next != null && (key == null || KEY_ORDER.compare(next.getKey(), key) < 0)) {
                add(Step.Action.CREATE, next, 0);
                advance();
            }
            var match = next;
            if (match == null || !match.getKey().equals(key)) {
                return null;
            }
            advance();
            return match;
        }

        private void advance() throws IOException {
            var record = reader.next();
            next = record == null ? null : KeyValue.parseFrom(record);
        }
    }

    /// Whether the prefix had no keys and has none.
    public boolean hasNoKeys() {
        return lastPastKey.isEmpty() && counts.isEmpty();
    }

    /// Returns the number of keys to delete that have a lease.
    public long leasedDeletes() {
        return leasedDeletes;
    }

    public long count(Step.Action action) {
        return counts.getOrDefault(action, 0L);
    }

    public void forEach(Visitor visitor) throws IOException {
        ScratchFile.Visitor parser = record -> {
            var in = CodedInputStream.newInstance(record);
            var action = Step.Action.valueOf(in.readString());
            long modRevision = in.readInt64();
            visitor.accept(new Step(action, KeyValue.parseFrom(in), modRevision));
        };
        steps.forEach(parser);
        creations.forEach(parser);
    }

    private void add(Step.Action plannedAction, KeyValue old, long modRevision) throws IOException {
        var action = old.getLease() == 0 || leaseExists(old.getLease()) ? plannedAction : Step.Action.SKIP;
        var record = new ByteArrayOutputStream();
        var out = CodedOutputStream.newInstance(record);
        out.writeStringNoTag(action.name());
        out.writeInt64NoTag(modRevision);
        old.writeTo(out);
        out.flush();
        var _ = (plannedAction == Step.Action.CREATE ? creations : steps).add(record.toByteArray());
        counts.merge(action, 1L, Long::sum);
    }

    private boolean leaseExists(long lease) throws IOException {
        if (hasForeignLeases) {
            return false;
        }
        var key = ByteBuffer.allocate(Long.BYTES).putLong(lease).array();
        if (leases.get(key) == 0) {
            var _ = leases.put(key, cluster.hasLease(lease) ? LEASE_EXISTS : LEASE_ENDED);
        }
        return leases.get(key) == LEASE_EXISTS;
    }

    @Override
    public void close() throws IOException {
        try (pastKeys;
                creations;
                leases) {
            steps.close();
        }
    }
}
