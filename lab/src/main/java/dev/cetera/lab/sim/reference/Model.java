package dev.cetera.lab.sim.reference;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lab.model.State;
import dev.cetera.mvcc.Outcome;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The expected store state after applying a log's requests in order. Confined to the simulation thread.
public final class Model {
    private State state;

    public Model() {
        this(State.EMPTY);
    }

    private Model(State state) {
        this.state = state;
    }

    public Model copy() {
        return new Model(state);
    }

    public long revision() {
        return state.revision();
    }

    public long compactRevision() {
        return state.compactRevision();
    }

    public Map<Long, Long> leases() {
        return state.leases();
    }

    /// Returns the sorted key-values at a revision. A future revision yields the current ones.
    public Map<ByteString, KeyValue> keysAt(long revision) {
        var keys = new TreeMap<ByteString, KeyValue>(ByteString.unsignedLexicographicalComparator());
        state.keysAt(Math.min(revision, state.revision())).forEach(kv -> keys.put(kv.getKey(), kv));
        return Collections.unmodifiableMap(keys);
    }

    /// Returns the keys attached to a lease.
    public Set<ByteString> attachedKeys(long lease) {
        var keys = new TreeSet<ByteString>(ByteString.unsignedLexicographicalComparator());
        keys.addAll(state.attachedKeys(lease));
        return keys;
    }

    /// Returns etcd's HashKV at the current revision, or null if a compacted store has no live key.
    public @Nullable Integer hash() {
        return state.hash(state.revision(), state.compactRevision());
    }

    public Outcome<? extends Message> apply(InternalRaftRequest request) {
        var step = state.apply(unwrap(request));
        state = step.after();
        return step.outcome();
    }

    private static Message unwrap(InternalRaftRequest request) {
        if (request.hasPut()) {
            return request.getPut();
        }
        if (request.hasDeleteRange()) {
            return request.getDeleteRange();
        }
        if (request.hasTxn()) {
            return request.getTxn();
        }
        if (request.hasCompaction()) {
            return request.getCompaction();
        }
        if (request.hasLeaseGrant()) {
            return request.getLeaseGrant();
        }
        if (request.hasLeaseRevoke()) {
            return request.getLeaseRevoke();
        }
        throw new IllegalStateException("the simulation does not make such requests: " + request);
    }
}
