package dev.cetera.lab.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.Outcome.Refused;
import dev.cetera.mvcc.Outcome.Success;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The state of a store: its keys at all revisions so far, its compacted revision and its leases. Immutable; successor
/// states share structure, so branching is cheap.
///
/// The model has no clock. A lease expiry is an explicit step ([#endLease]).
public final class State {
    /// The empty store, at revision 1.
    public static final State EMPTY =
            new State(RevisionState.FIRST, -1, SortedTree.empty(Comparator.<Long>naturalOrder()), 0);

    /// The result of a request. A rejected request leaves the state unchanged.
    ///
    /// @param otherErrors the errors that later releases report for a transaction with several invalid operations
    public record Step(State after, Outcome<? extends Message> outcome, List<Refusal> otherErrors) {
        Step(State after, Outcome<? extends Message> outcome) {
            this(after, outcome, List.of());
        }

        /// Returns whether some release rejects the request with an error of this text.
        public boolean mayFailWith(String text) {
            return outcome instanceof Refused<?>(var error)
                    && (error.text().equals(text)
                            || otherErrors.stream().map(Refusal::text).anyMatch(text::equals));
        }
    }

    private final RevisionState current;
    private final long compactRevision;
    private final SortedTree<Long, Long> ttls;
    private final long leasesFingerprint;

    private State(RevisionState current, long compactRevision, SortedTree<Long, Long> ttls, long leasesFingerprint) {
        this.current = current;
        this.compactRevision = compactRevision;
        this.ttls = ttls;
        this.leasesFingerprint = leasesFingerprint;
    }

    // Queries

    public long revision() {
        return current.revision();
    }

    /// Returns the oldest readable revision, or -1 if nothing was compacted.
    public long compactRevision() {
        return compactRevision;
    }

    /// Returns the requested TTL of each lease, in seconds.
    public SortedMap<Long, Long> leases() {
        var leases = new TreeMap<Long, Long>();
        ttls.forEach(leases::put);
        return leases;
    }

    public boolean hasLease(long id) {
        return ttls.get(id) != null;
    }

    /// Returns all key-values at a revision, sorted by key. The model retains compacted revisions.
    public List<KeyValue> keysAt(long revision) {
        return current.atRevision(revision).keys().values();
    }

    public @Nullable KeyValue get(ByteString key) {
        return current.keys().get(key);
    }

    /// Returns the keys attached to a lease, in order.
    public List<ByteString> attachedKeys(long lease) {
        return current.keys().values().stream()
                .filter(kv -> kv.getLease() == lease)
                .map(KeyValue::getKey)
                .toList();
    }

    /// Returns the events of a revision in order, each with its previous key-value.
    public List<Event> eventsOf(long revision) {
        return current.atRevision(revision).events();
    }

    /// Returns the state at a revision, without compactions or leases.
    public State asOf(long revision) {
        return new State(current.atRevision(revision), -1, EMPTY.ttls, 0);
    }

    /// Returns a fingerprint of all revisions, the compacted revision and the lease IDs. Collisions are very unlikely.
    public long fingerprint() {
        return (current.fingerprint() ^ leasesFingerprint) * 0x9E3779B97F4A7C15L + compactRevision;
    }

    /// Returns etcd's HashKV at a revision, given the compacted revision. Returns null if a compacted store has no
    /// live key, because etcd's hash then depends on the compaction's progress.
    public @Nullable Integer hash(long revision, long compactRevisionThen) {
        return KeysHash.of(current.atRevision(revision), compactRevisionThen);
    }

    // Transitions

    /// Applies a client request. A lease grant must specify its ID.
    public Step apply(Message request) {
        return switch (request) {
            case PutRequest put -> new TxnModel(this, current, ttls).put(put);
            case DeleteRangeRequest delete -> new TxnModel(this, current, ttls).delete(delete);
            case TxnRequest txn -> new TxnModel(this, current, ttls).txn(txn);
            case RangeRequest range -> new TxnModel(this, current, ttls).range(range);
            case CompactionRequest compaction -> compact(compaction.getRevision());
            case LeaseGrantRequest grant -> grant(grant);
            case LeaseRevokeRequest revoke ->
                hasLease(revoke.getID())
                        ? new Step(endLease(revoke.getID()), new Success<>(LeaseRevokeResponse.getDefaultInstance()))
                        : reject(Refusal.LEASE_NOT_FOUND);
            default -> throw new IllegalArgumentException("the model does not support " + request.getClass());
        };
    }

    private Step compact(long revision) {
        if (revision <= compactRevision) {
            return reject(Refusal.COMPACTED);
        }
        if (revision > revision()) {
            return reject(Refusal.FUTURE_REVISION);
        }
        var response =
                CompactionResponse.newBuilder().setHeader(header(revision())).build();
        return new Step(new State(current, revision, ttls, leasesFingerprint), new Success<>(response));
    }

    private Step grant(LeaseGrantRequest request) {
        long id = request.getID();
        if (request.getTTL() > Lessor.MAX_TTL_SECONDS) {
            return reject(Refusal.LEASE_TTL_TOO_LARGE);
        }
        if (hasLease(id)) {
            return reject(Refusal.LEASE_EXISTS);
        }
        var response = LeaseGrantResponse.newBuilder().setID(id).setTTL(request.getTTL());
        return new Step(
                new State(
                        current, compactRevision, ttls.with(id, request.getTTL()), leasesFingerprint ^ fingerprint(id)),
                new Success<>(response.build()));
    }

    /// Ends a lease and deletes all its keys in one revision.
    public State endLease(long id) {
        if (!hasLease(id)) {
            throw new IllegalArgumentException("there is no lease " + id);
        }
        var txnModel = new TxnModel(this, current, ttls);
        attachedKeys(id).forEach(txnModel::delete);
        return new State(
                txnModel.revisionState(), compactRevision, ttls.without(id), leasesFingerprint ^ fingerprint(id));
    }

    private static long fingerprint(long lease) {
        long mixed = (lease + 0x632BE59BD9B4E019L) * 0xBF58476D1CE4E5B9L;
        return (mixed ^ mixed >>> 31) * 0x94D049BB133111EBL;
    }

    State withRevisionState(RevisionState revisionState) {
        return new State(revisionState, compactRevision, ttls, leasesFingerprint);
    }

    Step reject(Refusal error) {
        return new Step(this, new Refused<>(error));
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }
}
