package dev.cetera.ctl.backup.revert;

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
import java.util.EnumMap;
import java.util.Map;

/// The steps that return a prefix to its past keys. The caller [adds][#addPast] those keys, then [compares][#compare]
/// them with the cluster once. Keys and steps are kept outside the heap. Confined to one thread.
public final class RevertPlan implements Closeable {
    private static final long SEEN_IN_CLUSTER = -1;
    private static final long LEASE_EXISTS = 1;
    private static final long LEASE_ENDED = 2;

    /// Receives the steps in order.
    public interface Visitor {
        void accept(Step step) throws IOException;
    }

    private final LivePrefix cluster;
    private final ScratchFile pastKeys;

    /// For each past key, 1 more than its offset in `pastKeys`, or [#SEEN_IN_CLUSTER].
    private final ScratchTable index;

    private final ScratchTable leases;
    private final ScratchFile steps;
    private final Map<Step.Action, Long> counts = new EnumMap<>(Step.Action.class);
    private boolean hadKeys;
    private boolean hasForeignLeases;
    private long leasedDeletes;

    /// Creates an empty plan.
    ///
    /// @param scratch a directory for temporary files
    public RevertPlan(LivePrefix cluster, Path scratch) {
        this.cluster = cluster;
        this.pastKeys = new ScratchFile(scratch);
        this.index = new ScratchTable(scratch);
        this.leases = new ScratchTable(scratch);
        this.steps = new ScratchFile(scratch);
    }

    public void addPast(KeyValue keyValue) throws IOException {
        hadKeys = true;
        var _ = index.put(keyValue.getKey().toByteArray(), pastKeys.add(keyValue.toByteArray()) + 1);
    }

    /// Treats all past leases as ended. An ID of another cluster may name an unrelated lease, whose end would
    /// delete the key.
    public void distrustLeases() {
        hasForeignLeases = true;
    }

    public void compare() throws IOException {
        cluster.scan(0, live -> {
            var key = live.getKey().toByteArray();
            long position = index.get(key);
            if (position == 0) {
                leasedDeletes += live.getLease() == 0 ? 0 : 1;
                add(
                        Step.Action.DELETE,
                        KeyValue.newBuilder().setKey(live.getKey()).build(),
                        live.getModRevision());
                return;
            }
            var _ = index.put(key, SEEN_IN_CLUSTER);
            var old = KeyValue.parseFrom(pastKeys.get(position - 1));
            if (!Step.isSame(old, live)) {
                add(Step.Action.CHANGE, old, live.getModRevision());
            }
        });
        pastKeys.forEach(row -> {
            var old = KeyValue.parseFrom(row);
            if (index.get(old.getKey().toByteArray()) != SEEN_IN_CLUSTER) {
                add(Step.Action.CREATE, old, 0);
            }
        });
    }

    /// Whether the prefix had no keys and has none.
    public boolean hasNoKeys() {
        return !hadKeys && counts.isEmpty();
    }

    /// Returns the number of keys to delete that have a lease.
    public long leasedDeletes() {
        return leasedDeletes;
    }

    public long count(Step.Action action) {
        return counts.getOrDefault(action, 0L);
    }

    public void forEach(Visitor visitor) throws IOException {
        steps.forEach(record -> {
            var in = CodedInputStream.newInstance(record);
            var action = Step.Action.valueOf(in.readString());
            long modRevision = in.readInt64();
            visitor.accept(new Step(action, KeyValue.parseFrom(in), modRevision));
        });
    }

    private void add(Step.Action plannedAction, KeyValue old, long modRevision) throws IOException {
        var action = old.getLease() == 0 || leaseExists(old.getLease()) ? plannedAction : Step.Action.SKIP;
        var record = new ByteArrayOutputStream();
        var out = CodedOutputStream.newInstance(record);
        out.writeStringNoTag(action.name());
        out.writeInt64NoTag(modRevision);
        old.writeTo(out);
        out.flush();
        var _ = steps.add(record.toByteArray());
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
                index;
                leases) {
            steps.close();
        }
    }
}
