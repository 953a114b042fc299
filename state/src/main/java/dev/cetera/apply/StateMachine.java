package dev.cetera.apply;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.auth.AuthStore;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.DiskFullException;
import dev.cetera.entry.EntryPayload;
import dev.cetera.entry.Operations;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.index.load.IndexSettings;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeBatch;
import dev.cetera.mvcc.RangeSpec;
import dev.cetera.mvcc.Store;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.Entry;
import dev.cetera.raft.Snapshot;
import dev.cetera.schema.Backend;
import dev.cetera.schema.Bucket;
import dev.cetera.schema.Replacement;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Reader;
import dev.cetera.v2.V2Store;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// All replicated state of a member, and the only entry point for changing it.
///
/// Confined to the applier, except where a component documents otherwise: [Store] and [Lessor] can be read from any
/// thread, and [Alarms], [AuthStore] and [Members] publish immutable snapshots.
public final class StateMachine implements Closeable {
    /// The state restored from disk, and any work left to resume.
    ///
    /// @param unfinishedCompaction a compaction that was accepted but had not finished when the member stopped, or
    ///     null
    public record OpenResult(StateMachine machine, @Nullable Compaction unfinishedCompaction) {}

    private final Backend backend;
    private final Store store;
    private final Lessor lessor;
    private final Alarms alarms;
    private final AuthStore authStore;
    private final V2Store v2Store;
    private final Members members;
    private final Quota quota;
    private final StateMemory memory;
    private final ResponseMemoryBudget responseBudget;
    private final TxnApplier txnApplier;
    private final AuthApplier authApplier;
    private final RequestApplier requestApplier;
    private final EntryRules rules = new EntryRules(this::clusterVersion);
    private final Version release;
    private final ChangeListener watchers;

    private MembershipApplier membershipApplier;
    private LogCompatibility logCompatibility;

    /// The backend's consistent index when it was loaded. Replaying entries up to it rebuilds only in-memory state.
    private long initialConsistentIndex;

    private @Nullable String lastOperation;

    private StateMachine(
            Backend backend,
            Store store,
            Lessor lessor,
            Alarms alarms,
            AuthStore.LoadedState loadedAuth,
            CredentialProviders credentialProviders,
            V2Store v2Store,
            Members members,
            Quota quota,
            long memoryBytes,
            ResponseMemoryBudget responseBudget,
            Version release,
            ChangeListener watchers)
            throws IOException {
        this.backend = backend;
        this.store = store;
        this.lessor = lessor;
        this.alarms = alarms;
        this.authStore = AuthStore.restore(
                loadedAuth, this::store, credentialProviders.tokenListener(), this::clusterVersion, rules);
        this.authApplier =
                new AuthApplier(authStore, credentialProviders.passwordHasher(), this::clusterVersion, rules);
        this.v2Store = v2Store;
        this.members = members;
        this.membershipApplier = new MembershipApplier(members, v2Store, backend, rules, release, 0);
        this.logCompatibility = new LogCompatibility(members.current().version());
        this.quota = quota;
        this.memory = new StateMemory(memoryBytes, store, lessor, authStore, v2Store);
        this.responseBudget = responseBudget;
        this.txnApplier = new TxnApplier(lessor, feature -> feature.in(clusterVersion()));
        this.release = release;
        this.watchers = watchers;
        this.initialConsistentIndex = backend.consistentIndex();
        this.requestApplier = new RequestApplier(
                backend,
                store,
                lessor,
                alarms,
                authStore,
                members,
                quota,
                memory,
                responseBudget,
                txnApplier,
                authApplier,
                rules,
                watchers);
    }

    /// Restores the state machine with the default limits.
    public static OpenResult open(
            Backend backend,
            V2Store v2Store,
            Members members,
            long minLeaseTtlSeconds,
            long quotaBytes,
            Version release,
            CredentialProviders credentialProviders,
            ChangeListener watchers)
            throws IOException {
        return open(
                backend,
                v2Store,
                members,
                minLeaseTtlSeconds,
                quotaBytes,
                release,
                credentialProviders,
                StateLimits.DEFAULTS,
                IndexSettings.besideBackend(backend),
                watchers);
    }

    /// Restores the state machine from the backend and the v2 store.
    ///
    /// @param members the membership loaded from `v2Store`
    /// @param release the release of this binary; a higher cluster version is rejected
    /// @param credentialProviders the password hasher and the token listener
    /// @param watchers notified of every change on the applier thread; must not block
    public static OpenResult open(
            Backend backend,
            V2Store v2Store,
            Members members,
            long minLeaseTtlSeconds,
            long quotaBytes,
            Version release,
            CredentialProviders credentialProviders,
            StateLimits limits,
            IndexSettings indexSettings,
            ChangeListener watchers)
            throws IOException {
        var alarmKeys = new ArrayList<byte[]>();
        backend.forEach(Bucket.ALARM, (key, _) -> alarmKeys.add(key));
        var restored = Store.restore(backend, limits.store(), indexSettings);
        var lessor = new Lessor(minLeaseTtlSeconds, limits.leases(), new StoredAttachments(restored.store()));
        Alarms alarms;
        AuthStore.LoadedState loadedAuth;
        try {
            lessor.restore(visitor -> backend.forEach(Bucket.LEASE, visitor));
            alarms = Alarms.restore(alarmKeys);
            loadedAuth = AuthStore.read(AuthRows.of(backend));
        } catch (InvalidProtocolBufferException e) {
            restored.store().close();
            throw ReceivedState.decodeError(backend.path(), e);
        }
        var machine = new StateMachine(
                backend,
                restored.store(),
                lessor,
                alarms,
                loadedAuth,
                credentialProviders,
                v2Store,
                members,
                new Quota(quotaBytes, backend::size),
                limits.memoryBytes(),
                new ResponseMemoryBudget(HeapPlan.CURRENT.newShare(Budget.RESPONSES), limits.unreservedResponseBytes()),
                release,
                watchers);
        return new OpenResult(machine, restored.unfinishedCompaction());
    }

    /// Closes the backend and the key index without writing.
    @Override
    public void close() throws IOException {
        try (backend) {
            store.close();
        }
    }

    public Backend backend() {
        return backend;
    }

    public Store store() {
        return store;
    }

    /// Returns the memory budget for sorted ranges.
    public ResponseMemoryBudget responseBudget() {
        return responseBudget;
    }

    public Lessor lessor() {
        return lessor;
    }

    public Alarms alarms() {
        return alarms;
    }

    public AuthStore authStore() {
        return authStore;
    }

    public Members members() {
        return members;
    }

    public StateMemory memory() {
        return memory;
    }

    public Quota quota() {
        return quota;
    }

    public V2Reader v2() {
        return v2Store;
    }

    /// Encodes the v2 store as a snapshot carries it: members, cluster version and the keys of the v2 API.
    public byte[] saveV2Store() {
        return v2Store.save();
    }

    /// Returns whether any v2 key has expired. Expired keys are deleted only when the leader proposes a
    /// [V2Store#sync].
    public boolean hasExpiredV2Keys(long nowUnixNanos) {
        return v2Store.hasExpiredKeys(nowUnixNanos);
    }

    /// Executes a range request against the latest state and returns the complete result, whatever its size.
    public Outcome<RangeBatch.Result> read(RangeSpec spec) throws IOException {
        return read(spec, Long.MAX_VALUE);
    }

    /// As [#read(RangeSpec)], but a result above a size is not read, and is marked as deferred.
    public Outcome<RangeBatch.Result> read(RangeSpec spec, long maxBytes) throws IOException {
        Store.Reader<RangeBatch.Result> reader = view -> new RangeBatch(store, maxBytes).read(view, spec);
        return spec.query().end().length == 0 ? store.read(reader) : store.scan(reader);
    }

    /// Executes a transaction that contains only ranges against the latest state.
    ///
    /// @return a [TxnResponse], or a [DeferredResponse] for one
    public Outcome<Object> read(TxnRequest request) throws IOException {
        return store.scan(view -> {
            var reads = new ResponseReads(store, true, responseBudget.unreservedBytes());
            return reads.finish(txnApplier.read(view, request, reads), view);
        });
    }

    /// Serves HashKV as etcd of the given version does.
    ///
    /// @param revision 0 or less for the current revision
    public Outcome<KvHash> hashKv(long revision, Version version) throws IOException {
        var compactionHash =
                Feature.COMPACTION_HASHES.in(version) ? store.compactionHashes().atRevision(revision) : null;
        return compactionHash != null
                ? new Outcome.Success<>(compactionHash)
                : store.hashKv(revision, Feature.HASH_AT_COMPACTED_REVISION.in(version));
    }

    /// Returns the error that the ranges of a write transaction would cause if it were applied now. Returns null if
    /// it would succeed or fail for another reason. An alarm takes precedence over that error, as at apply time.
    public @Nullable Refusal validateRanges(TxnRequest request) throws IOException {
        Outcome<Optional<Refusal>> result = store.scan(view -> {
            var rangeError = txnApplier.validateRanges(view, request);
            return view.isStale()
                    ? new Outcome.Refused<>(Refusal.COMPACTED)
                    : new Outcome.Success<>(Optional.ofNullable(rangeError));
        });
        if (!(result instanceof Outcome.Success<Optional<Refusal>>(var refusal)) || refusal.isEmpty()) {
            return null;
        }
        var entry = InternalRaftRequest.newBuilder().setTxn(request).build();
        var alarm = requestApplier.checkAlarms(entry, ApplyRules.of(Releases.appliedAt(clusterVersion())));
        return alarm != null ? alarm : refusal.get();
    }

    // Methods confined to the applier

    /// Sets the test for whether a local client waits for the response to a request, by its ID. Without such a
    /// client, the response lacks all key-values. With one, it may be a [DeferredResponse].
    public void setAwaitedPredicate(LongPredicate predicate) {
        requestApplier.isAwaited = predicate;
    }

    /// Replaces the snapshot's membership with the backend's, which is newer. Must be called before the first entry
    /// is applied.
    public void loadMembership(Membership membership) throws IOException {
        v2Store.recover(Members.toV2Store(membership));
        members.load();
        membershipApplier = new MembershipApplier(members, v2Store, backend, rules, release, initialConsistentIndex);
    }

    /// Returns the index up to which the membership reflects the log, even if those entries are not applied yet. No
    /// snapshot may be taken before this index.
    public long membershipIndex() {
        return membershipApplier.skipUpTo();
    }

    /// Returns whether a snapshot is needed because etcd of the cluster version could not replay the entries since
    /// the last one.
    public boolean needsSnapshot() {
        return logCompatibility.needsSnapshot(clusterVersion());
    }

    /// Encodes the v2 store for a local snapshot.
    public byte[] takeSnapshot() {
        logCompatibility = new LogCompatibility(clusterVersion());
        return saveV2Store();
    }

    /// Installs a snapshot received from another member, which holds a later state of the same history. Readers see
    /// either the old or the new state; the old key index stays open while it has readers. After an error the
    /// member must stop; a restart recovers from either the old or the new files.
    ///
    /// @param database the database received with the snapshot; it contains at least the entries that the snapshot
    ///     covers
    /// @return a compaction that the caller must resume, or null
    /// @throws IncompatibleVersionException if the cluster version is too new for this release
    public @Nullable Compaction install(Replacement database, Snapshot snapshot) throws IOException {
        var received = ReceivedState.read(database, store);
        var unfinishedCompaction = new @Nullable Compaction[1];
        backend.replaceWith(database, () -> {
            // Auth state first: readers recheck it after reading, so new keys are never served under old permissions.
            authStore.replaceWith(received.auth());
            unfinishedCompaction[0] = store.replaceWith(received.loadedIndex());
        });
        lessor.restore(visitor -> backend.forEach(Bucket.LEASE, visitor));
        alarms.replaceAll(received.alarms());
        initialConsistentIndex = backend.consistentIndex();
        try {
            v2Store.recover(ReceivedState.v2Store(backend, snapshot));
            members.load();
        } catch (V2FormatException e) {
            throw new IOException("cannot read the snapshot's v2 store", e);
        }
        var version = members.current().version();
        if (version != null) {
            requireServable(version, release);
        }
        membershipApplier = new MembershipApplier(members, v2Store, backend, rules, release, 0);
        logCompatibility = new LogCompatibility(version);
        watchers.onResync(store.view().revision());
        return unfinishedCompaction[0];
    }

    /// Returns the number of applied requests after which [StateMemory#usedBytes] may have grown.
    public long growthCount() {
        return requestApplier.growthCount;
    }

    /// Sets the listener that receives the ID of a request whose changes begin to spill to disk, so that applying
    /// it may take long.
    public void onSpill(LongConsumer listener) {
        requestApplier.spillListener = listener;
    }

    /// Applies an entry by the rules of the cluster version, which are always known.
    public ApplyResult apply(Entry entry, long nowNanos, long nowUnixNanos) throws IOException {
        return apply(entry, nowNanos, nowUnixNanos, ReleaseSource.CLUSTER_VERSION);
    }

    /// Applies the next committed entry.
    ///
    /// @param nowNanos used for the deadline of a new lease if this member is the primary lessor
    /// @param nowUnixNanos used only for the TTLs in the v2 event history; never affects the outcome
    /// @throws IOException if the disk fails, or the entry is malformed or unsupported by this version. The member
    ///     must stop, or it would diverge from the others.
    public ApplyResult apply(Entry entry, long nowNanos, long nowUnixNanos, ReleaseSource releaseSource)
            throws IOException {
        lastOperation = null;
        rules.beginEntry(releaseSource);
        var versionBefore = clusterVersion();
        ApplyResult result;
        try {
            result = switch (entry.type()) {
                case NORMAL -> applyNormal(entry, nowNanos, nowUnixNanos);
                case CONF_CHANGE -> membershipApplier.applyConfChange(entry);
                case CONF_CHANGE_V2 -> membershipApplier.applyConfChangeV2(entry);
            };
        } catch (EntryRules.UnknownReleaseException e) {
            return new ApplyResult.Deferred(e.feature);
        } catch (DiskFullException e) {
            if (!backend.isWritable()) {
                throw e;
            }
            return new ApplyResult.DiskFull(String.valueOf(e.getMessage()));
        }
        if (rules.hasDeviated()) {
            logCompatibility.recordReleaseDependent();
        }
        if (result instanceof ApplyResult.ConfChangeApplied(var change, var _)
                && change.type() == ConfChange.Type.ADD_LEARNER) {
            logCompatibility.recordLearner();
        }
        if (entry.index() > initialConsistentIndex && !Objects.equals(versionBefore, clusterVersion())) {
            onClusterVersionChange();
        }
        membershipApplier.endEntry(entry);
        backend.consistentIndex(Math.max(entry.index(), initialConsistentIndex));
        return result;
    }

    /// Clears lease checkpoints if the new cluster version does not support them. Renewals would no longer clear
    /// them, so a stale checkpoint would shorten its lease after an upgrade.
    private void onClusterVersionChange() {
        if (VersionPolicy.isDecided(clusterVersion()) && !Feature.LEASE_CHECKPOINTS.in(clusterVersion())) {
            lessor.clearCheckpoints().forEach(row -> backend.put(Bucket.LEASE, row.key(), row.value()));
        }
    }

    /// Returns the [operation][Operations] of the last applied entry; null for empty, replayed, membership and v2
    /// entries.
    public @Nullable String lastOperation() {
        return lastOperation;
    }

    private ApplyResult applyNormal(Entry entry, long nowNanos, long nowUnixNanos) throws IOException {
        var payload = EntryPayload.decode(entry.data());
        logCompatibility.record(payload);
        return switch (payload) {
            case EntryPayload.Empty() -> new ApplyResult.NewTerm(entry.term());
            case EntryPayload.V2(var request) -> membershipApplier.applyV2Request(entry, request, nowUnixNanos);
            case EntryPayload.V3 request
            when Members.isMembershipRequest(request.request()) -> membershipApplier.applyV3Request(entry, request);
            case EntryPayload.V3 request
            when entry.index() > initialConsistentIndex -> applyRequest(request, entry, nowNanos);
            case EntryPayload.V3(var request) -> {
                // From 3.6 on the membership comes from the backend, so its version may be later than the entry's.
                if (authApplier.dependsOnRelease(request, logCompatibility.version())) {
                    logCompatibility.recordReleaseDependent();
                }
                yield new ApplyResult.NoOp();
            }
        };
    }

    /// Checks that a binary of the given release may serve a cluster of the given version.
    ///
    /// @throws IncompatibleVersionException if it may not
    public static void requireServable(Version version, Version release) throws IncompatibleVersionException {
        if (VersionPolicy.isTooNew(version, release)) {
            throw new IncompatibleVersionException("cluster cannot be downgraded (current version: " + release.text()
                    + " is lower than determined cluster version: " + version.shortText() + ").");
        }
    }

    private void store(AuthStore.Table table, byte[] key, byte @Nullable [] value) {
        var bucket = switch (table) {
            case SETTINGS -> Bucket.AUTH;
            case USERS -> Bucket.AUTH_USERS;
            case ROLES -> Bucket.AUTH_ROLES;
        };
        backend.write(bucket, key, value);
    }

    private ApplyResult applyRequest(EntryPayload.V3 payload, Entry entry, long nowNanos) throws IOException {
        lastOperation = Operations.name(payload.request());
        return requestApplier.apply(payload, entry, nowNanos);
    }

    private @Nullable Version clusterVersion() {
        return members.current().version();
    }
}
