package dev.cetera.apply;

import com.google.protobuf.Descriptors;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AlarmMember;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.EmptyResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpointRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpointResponse;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantResponse;
import dev.cetera.api.etcdserverpb.LeaseRevokeResponse;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.AuthStore;
import dev.cetera.auth.Authorization;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.disk.DiskFullException;
import dev.cetera.entry.EntryPayload;
import dev.cetera.entry.Operations;
import dev.cetera.heap.HeapPlan;
import dev.cetera.heap.HeapPlan.Budget;
import dev.cetera.lease.GrantResult;
import dev.cetera.lease.LeaseRow;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.IndexSettings;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
import dev.cetera.mvcc.RangeBatch;
import dev.cetera.mvcc.RangeSpec;
import dev.cetera.mvcc.Store;
import dev.cetera.mvcc.View;
import dev.cetera.mvcc.WriteTxn;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// All replicated state of a member, and the only entry point for changing it.
///
/// Confined to the applier, except where a component documents otherwise: [Store] and [Lessor] can be read from any
/// thread, and [Alarms], [AuthStore] and [Members] publish immutable snapshots.
public final class StateMachine implements Closeable {
    /// The state restored from disk, and any work left to resume.
    ///
    /// @param unfinished a compaction that was accepted but had not finished when the member stopped, or null
    public record Opened(StateMachine machine, @Nullable Compaction unfinished) {}

    /// The range end of a single-key range.
    private static final byte[] NO_END = {};

    private static final byte[] NO_VALUE = {};

    private final Backend backend;
    private final Store store;
    private final Lessor lessor;
    private final Alarms alarms;
    private final AuthStore authStore;
    private final V2Store v2Store;
    private final Members members;
    private final Quota quota;
    private final StateMemory memory;
    private final ResponseMemoryBudget budget;
    private final TxnApplier txnApplier;
    private final AuthApplier authApplier;
    private final EntryRules rules = new EntryRules(this::clusterVersion);
    private final Version release;
    private final ChangeListener watchers;

    private MembershipApplier membershipApplier;
    private LogCompatibility logCompatibility;

    /// The backend's consistent index when it was loaded. Replaying entries up to it rebuilds only in-memory state.
    private long initialConsistentIndex;

    private LongPredicate isAwaited = _ -> false;

    private long growths;
    private @Nullable String lastOperation;

    /// The ID of the request that is being applied.
    private long requestId;

    private LongConsumer spillListener = _ -> {};

    private StateMachine(
            Backend backend,
            Store store,
            Lessor lessor,
            Alarms alarms,
            AuthStore.Loaded loadedAuth,
            CredentialProviders credentialProviders,
            V2Store v2Store,
            Members members,
            Quota quota,
            long memoryBytes,
            ResponseMemoryBudget budget,
            Version release,
            ChangeListener watchers)
            throws IOException {
        this.backend = backend;
        this.store = store;
        this.lessor = lessor;
        this.alarms = alarms;
        this.authStore =
                AuthStore.restore(loadedAuth, this::store, credentialProviders.sessions(), this::clusterVersion, rules);
        this.authApplier = new AuthApplier(authStore, credentialProviders.hashing(), this::clusterVersion, rules);
        this.v2Store = v2Store;
        this.members = members;
        this.membershipApplier = new MembershipApplier(members, v2Store, backend, rules, release, 0);
        this.logCompatibility = new LogCompatibility(members.now().version());
        this.quota = quota;
        this.memory = new StateMemory(memoryBytes, store, lessor, authStore, v2Store);
        this.budget = budget;
        this.txnApplier = new TxnApplier(lessor, feature -> feature.in(clusterVersion()));
        this.release = release;
        this.watchers = watchers;
        this.initialConsistentIndex = backend.consistentIndex();
    }

    /// Restores the state machine with the default limits.
    public static Opened open(
            Backend backend,
            V2Store legacy,
            Members members,
            long minLeaseTtlSeconds,
            long quotaBytes,
            Version release,
            CredentialProviders credentialProviders,
            ChangeListener watchers)
            throws IOException {
        return open(
                backend,
                legacy,
                members,
                minLeaseTtlSeconds,
                quotaBytes,
                release,
                credentialProviders,
                StateLimits.DEFAULTS,
                IndexSettings.beside(backend),
                watchers);
    }

    /// Restores the state machine from the backend and the v2 store.
    ///
    /// @param members the membership loaded from `legacy`
    /// @param release the release of this binary; a higher cluster version is rejected
    /// @param credentialProviders the password hasher and the token listener
    /// @param watchers notified of every change on the applier thread; must not block
    public static Opened open(
            Backend backend,
            V2Store legacy,
            Members members,
            long minLeaseTtlSeconds,
            long quotaBytes,
            Version release,
            CredentialProviders credentialProviders,
            StateLimits limits,
            IndexSettings index,
            ChangeListener watchers)
            throws IOException {
        var raised = new ArrayList<byte[]>();
        backend.forEach(Bucket.ALARM, (key, _) -> raised.add(key));
        var restored = Store.restore(backend, limits.store(), index);
        var lessor = new Lessor(minLeaseTtlSeconds, limits.leases(), new StoredAttachments(restored.store()));
        Alarms alarms;
        AuthStore.Loaded loadedAuth;
        try {
            lessor.restore(visitor -> backend.forEach(Bucket.LEASE, visitor));
            alarms = Alarms.restore(raised);
            loadedAuth = AuthStore.read(AuthRows.of(backend));
        } catch (InvalidProtocolBufferException malformed) {
            restored.store().close();
            throw ReceivedState.unreadable(backend.path(), malformed);
        }
        var machine = new StateMachine(
                backend,
                restored.store(),
                lessor,
                alarms,
                loadedAuth,
                credentialProviders,
                legacy,
                members,
                new Quota(quotaBytes, backend::size),
                limits.memoryBytes(),
                new ResponseMemoryBudget(HeapPlan.CURRENT.newShare(Budget.RESPONSES), limits.freeAnswerBytes()),
                release,
                watchers);
        return new Opened(machine, restored.unfinished());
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
    public ResponseMemoryBudget room() {
        return budget;
    }

    public Lessor leases() {
        return lessor;
    }

    public Alarms alarms() {
        return alarms;
    }

    public AuthStore accounts() {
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
    public byte[] saveLegacy() {
        return v2Store.save();
    }

    /// Returns whether any v2 key has expired. Expired keys are deleted only when the leader proposes a [V2Store#sync].
    public boolean haveLegacyKeysEnded(long nowUnixNanos) {
        return v2Store.hasEnded(nowUnixNanos);
    }

    /// Executes a range request against the latest state and returns the complete result, whatever its size.
    public Outcome<RangeBatch.Result> read(RangeSpec spec) throws IOException {
        return store.read(view -> new RangeBatch(store, Long.MAX_VALUE).read(view, spec));
    }

    /// Executes a transaction that contains only ranges against the latest state.
    ///
    /// @return a [TxnResponse], or a [DeferredResponse] for one
    public Outcome<Object> read(TxnRequest request) throws IOException {
        return store.read(view -> {
            var reads = new ResponseReads(store, true, budget.freeBytes());
            return reads.finish(txnApplier.read(view, request, reads), view);
        });
    }

    /// Serves HashKV as etcd of the given version does.
    ///
    /// @param revision 0 or less for the current revision
    public Outcome<KvHash> hashKv(long revision, Version version) throws IOException {
        var ofCompaction =
                Feature.COMPACTION_HASHES.in(version) ? store.compactionHashes().at(revision) : null;
        return ofCompaction != null
                ? new Outcome.Done<>(ofCompaction)
                : store.hashKv(revision, Feature.HASH_AT_COMPACTED_REVISION.in(version));
    }

    /// Returns the error that the ranges of a write transaction would cause if it were applied now. Returns null if
    /// it would succeed or fail for another reason. An alarm takes precedence over that error, as at apply time.
    public @Nullable Refusal refusesRanges(TxnRequest request) throws IOException {
        Outcome<Optional<Refusal>> result = store.read(view -> {
            var found = txnApplier.refusesRanges(view, request);
            return view.isOvertaken()
                    ? new Outcome.Refused<>(Refusal.COMPACTED)
                    : new Outcome.Done<>(Optional.ofNullable(found));
        });
        if (!(result instanceof Outcome.Done<Optional<Refusal>>(var refusal)) || refusal.isEmpty()) {
            return null;
        }
        var entry = InternalRaftRequest.newBuilder().setTxn(request).build();
        var alarm = checkAlarms(entry, ApplyRules.of(Releases.applying(clusterVersion())));
        return alarm != null ? alarm : refusal.get();
    }

    // Methods confined to the applier

    /// Sets the test for whether a local client waits for the response to a request, by its ID. Without such a client,
    /// the response lacks all key-values. With one, it may be a [DeferredResponse].
    public void respondTo(LongPredicate awaited) {
        isAwaited = awaited;
    }

    /// Replaces the snapshot's membership with the backend's, which is newer. Must be called before the first entry
    /// is applied.
    public void loadMembership(Membership stored) throws IOException {
        v2Store.recover(Members.toV2Store(stored));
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
        return saveLegacy();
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
        var unfinished = new @Nullable Compaction[1];
        backend.replaceBy(database, () -> {
            // Auth state first: readers recheck it after reading, so new keys are never served under old permissions.
            authStore.replaceBy(received.accounts());
            unfinished[0] = store.replaceBy(received.contents());
        });
        lessor.restore(visitor -> backend.forEach(Bucket.LEASE, visitor));
        alarms.replaceBy(received.alarms());
        initialConsistentIndex = backend.consistentIndex();
        try {
            v2Store.recover(ReceivedState.v2Store(backend, snapshot));
            members.load();
        } catch (V2FormatException malformed) {
            throw new IOException("cannot read the snapshot's v2 store", malformed);
        }
        var version = members.now().version();
        if (version != null) {
            requireServable(version, release);
        }
        membershipApplier = new MembershipApplier(members, v2Store, backend, rules, release, 0);
        logCompatibility = new LogCompatibility(version);
        watchers.restart(store.view().revision());
        return unfinished[0];
    }

    /// Returns the number of applied requests after which [StateMemory#usedBytes] may have grown.
    public long growths() {
        return growths;
    }

    /// Sets the listener that receives the ID of a request whose changes begin to spill to disk, so that applying it
    /// may
    /// take long.
    public void onSpill(LongConsumer listener) {
        spillListener = listener;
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
    public ApplyResult apply(Entry entry, long nowNanos, long nowUnixNanos, ReleaseSource releases) throws IOException {
        lastOperation = null;
        rules.beginEntry(releases);
        var versionBefore = clusterVersion();
        ApplyResult applied;
        try {
            applied = switch (entry.type()) {
                case NORMAL -> applyNormal(entry, nowNanos, nowUnixNanos);
                case CONF_CHANGE -> membershipApplier.change(entry);
                case CONF_CHANGE_V2 -> membershipApplier.applyConfChangeV2(entry);
            };
        } catch (EntryRules.UnknownReleaseException unknown) {
            return new ApplyResult.Deferred(unknown.feature);
        } catch (DiskFullException full) {
            if (!backend.isWritable()) {
                throw full;
            }
            return new ApplyResult.DiskFull(String.valueOf(full.getMessage()));
        }
        if (rules.deviated()) {
            logCompatibility.recordReleaseDependent();
        }
        if (applied instanceof ApplyResult.Configuration(var change, var _)
                && change.type() == ConfChange.Type.ADD_LEARNER) {
            logCompatibility.recordLearner();
        }
        if (entry.index() > initialConsistentIndex && !Objects.equals(versionBefore, clusterVersion())) {
            onClusterVersionChange();
        }
        membershipApplier.end(entry);
        backend.consistentIndex(Math.max(entry.index(), initialConsistentIndex));
        return applied;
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
            when Members.concerns(request.request()) -> membershipApplier.request(entry, request);
            case EntryPayload.V3 request
            when entry.index() > initialConsistentIndex -> applyRequest(request, entry, nowNanos);
            case EntryPayload.V3(var request) -> {
                // From 3.6 on the membership comes from the backend, so its version may be later than the entry's.
                if (authApplier.dependsOnRelease(request, logCompatibility.version())) {
                    logCompatibility.recordReleaseDependent();
                }
                yield new ApplyResult.Nothing();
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
        var request = payload.request();
        lastOperation = Operations.name(request);
        requestId = payload.id();
        rules.setRequestId(requestId);
        if (request.hasLeaseCheckpoint()) {
            // Checkpoints are exempt from alarms and permission checks.
            return new ApplyResult.Request(payload.id(), checkpoint(request.getLeaseCheckpoint()), false);
        }
        var refusal = checkAlarms(request, rules);
        if (refusal == null) {
            refusal = checkPermissions(request);
        }
        if (refusal != null) {
            return new ApplyResult.Request(payload.id(), new Outcome.Refused<>(refusal), false);
        }
        var authOutcome = authApplier.apply(request, entry.index());
        if (authOutcome != null) {
            return new ApplyResult.Account(payload.id(), authOutcome, request);
        }
        if (request.hasCompaction()) {
            return compact(payload.id(), request.getCompaction());
        }
        if (request.hasLeaseRevoke()) {
            long lease = request.getLeaseRevoke().getID();
            return new ApplyResult.Revoked(payload.id(), revoke(entry, lease), lease);
        }
        if (memory.growth(request) > 0) {
            growths++;
        }
        // etcd applies a request that exceeds the quota and still returns NOSPACE; all members must do the same.
        boolean overQuota = !quota.allows(request, Releases.applying(clusterVersion()));
        boolean mayRead =
                request.hasTxn() || request.hasDeleteRange() || request.getPut().getPrevKv();
        boolean awaited = mayRead && !overQuota && isAwaited.test(payload.id());
        // A put returns one value at most, which is never deferred.
        var reads = new ResponseReads(store, awaited, request.hasPut() ? Long.MAX_VALUE : budget.freeBytes());
        var changed = change(request, entry, nowNanos, reads);
        Outcome<?> outcome = reads.finish(changed, store.view());
        boolean exceeded = overQuota && outcome instanceof Outcome.Done;
        return new ApplyResult.Request(
                payload.id(), exceeded ? new Outcome.Refused<>(Refusal.NO_SPACE) : outcome, exceeded);
    }

    private @Nullable Refusal checkAlarms(InternalRaftRequest request, ApplyRules rules) {
        boolean isWrite = request.hasPut()
                || request.hasDeleteRange()
                || request.hasTxn()
                || request.hasCompaction()
                || request.hasLeaseGrant()
                || request.hasLeaseRevoke();
        if (isWrite && alarms.raised(AlarmType.CORRUPT)) {
            return Refusal.CORRUPT;
        }
        return alarms.raised(AlarmType.NOSPACE) && Quota.needsSpace(request, rules) ? Refusal.NO_SPACE : null;
    }

    private @Nullable Refusal checkPermissions(InternalRaftRequest request) {
        var authSnapshot = authStore.now();
        return authSnapshot.enabled()
                ? Authorization.log(authSnapshot, AuthInfo.of(request.getHeader()), lessor::nextKey, rules)
                        .request(request)
                : null;
    }

    private @Nullable Version clusterVersion() {
        return members.now().version();
    }

    private Outcome<? extends Message> change(
            InternalRaftRequest request, Entry entry, long nowNanos, ResponseReads reads) throws IOException {
        if (request.hasPut()) {
            return inTransaction(entry, txn -> txnApplier.put(txn, request.getPut(), reads));
        }
        if (request.hasTxn()) {
            View before = store.view();
            return inTransaction(entry, txn -> txnApplier.txn(txn, before, request.getTxn(), reads));
        }
        if (request.hasDeleteRange()) {
            return inTransaction(
                    entry, txn -> new Outcome.Done<>(txnApplier.delete(txn, request.getDeleteRange(), reads)));
        }
        if (request.hasLeaseGrant()) {
            return grant(request.getLeaseGrant(), nowNanos);
        }
        if (request.hasAlarm()) {
            return new Outcome.Done<>(alarm(request.getAlarm()));
        }
        if (request.hasAuthStatus() || request.hasDowngradeVersionTest()) {
            // Only etcd members propose these, and they change nothing.
            return new Outcome.Done<>(EmptyResponse.getDefaultInstance());
        }
        if (request.hasRange()) {
            // Reads are no longer proposed, and they change nothing.
            return new Outcome.Done<>(dev.cetera.api.etcdserverpb.RangeResponse.getDefaultInstance());
        }
        throw new IOException("entry " + entry.index() + " of the log ("
                + Stream.concat(
                                request.getAllFields().keySet().stream().map(Descriptors.FieldDescriptor::getName),
                                request.getUnknownFields().asMap().keySet().stream()
                                        .map(number -> "field " + number))
                        .filter(name -> !name.equals("header"))
                        .collect(Collectors.joining(", "))
                + ") holds a request that this version does not support");
    }

    @FunctionalInterface
    private interface Step<T> {
        Outcome<T> run(WriteTxn txn) throws IOException;
    }

    /// Runs a step that makes all of an entry's changes to the backend. If the disk is full, it has no effect.
    private <T> Outcome<T> inTransaction(Entry entry, Step<T> step) throws IOException {
        try (var txn = store.beginBounded(() -> spillListener.accept(requestId))) {
            try {
                var outcome = step.run(txn);
                end(txn, entry);
                return outcome;
            } catch (DiskFullException full) {
                txn.rollBack();
                throw full;
            }
        }
    }

    private void end(WriteTxn txn, Entry entry) throws IOException {
        if (txn.hasSpilled()) {
            txn.commit(entry.index());
            watchers.restart(txn.revision());
            return;
        }
        var changes = txn.end();
        if (!changes.events().isEmpty()) {
            watchers.accept(changes);
        }
    }

    private ApplyResult compact(long id, CompactionRequest request) {
        // At the provisional version, the members may be of any release.
        boolean hashed = Feature.COMPACTION_HASHES.in(clusterVersion()) || !VersionPolicy.isDecided(clusterVersion());
        return switch (store.compact(request.getRevision(), hashed)) {
            case Outcome.Refused<Compaction>(var reason) ->
                new ApplyResult.Request(id, new Outcome.Refused<>(reason), false);
            case Outcome.Done<Compaction>(var compaction) -> {
                var response = CompactionResponse.newBuilder()
                        .setHeader(TxnApplier.header(store.view().revision()));
                yield new ApplyResult.Compacting(
                        id, new Outcome.Done<>(response.build()), compaction, request.getPhysical());
            }
        };
    }

    private Outcome<LeaseGrantResponse> grant(LeaseGrantRequest request, long nowNanos) {
        return switch (lessor.grant(request.getID(), request.getTTL(), nowNanos)) {
            case GrantResult.Refused(var reason) -> new Outcome.Refused<>(reason);
            case GrantResult.Granted(long id, long ttlSeconds, var row) -> {
                backend.put(Bucket.LEASE, row.key(), row.value());
                yield new Outcome.Done<>(LeaseGrantResponse.newBuilder()
                        .setID(id)
                        .setTTL(ttlSeconds)
                        .build());
            }
        };
    }

    private Outcome<LeaseCheckpointResponse> checkpoint(LeaseCheckpointRequest request) {
        boolean persist = Feature.LEASE_CHECKPOINTS_PERSISTED.in(members.now().version());
        boolean supported = Feature.LEASE_CHECKPOINTS.in(clusterVersion());
        for (var checkpoint : request.getCheckpointsList()) {
            var row = lessor.checkpoint(checkpoint.getID(), supported ? checkpoint.getRemainingTTL() : 0, persist);
            if (row != null) {
                backend.put(Bucket.LEASE, row.key(), row.value());
            }
        }
        return new Outcome.Done<>(LeaseCheckpointResponse.getDefaultInstance());
    }

    private Outcome<LeaseRevokeResponse> revoke(Entry entry, long id) throws IOException {
        if (!lessor.exists(id)) {
            return new Outcome.Refused<>(Refusal.LEASE_NOT_FOUND);
        }
        Outcome<LeaseRevokeResponse> outcome = inTransaction(entry, txn -> {
            for (var key : lessor.keys(id)) {
                txn.deleteRange(key, NO_END);
            }
            backend.delete(Bucket.LEASE, LeaseRow.key(id));
            return new Outcome.Done<>(LeaseRevokeResponse.getDefaultInstance());
        });
        lessor.forget(id);
        return outcome;
    }

    private AlarmResponse alarm(AlarmRequest request) {
        var response = AlarmResponse.newBuilder();
        var alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue()) // including types known only to later releases
                .build();
        switch (request.getAction()) {
            case GET ->
                alarms.list().stream()
                        .filter(raised -> request.getAlarm() == AlarmType.NONE
                                || raised.getAlarmValue() == request.getAlarmValue())
                        .forEach(response::addAlarms);
            case ACTIVATE -> {
                // Type NONE with member ID 0 encodes to an empty key, which the backend rejects.
                if (alarm.getSerializedSize() == 0
                        || (request.getAlarm() == AlarmType.NONE && rules.has(Feature.NONE_ALARM_IGNORED))) {
                    break;
                }
                if (alarms.raise(alarm)) {
                    backend.put(Bucket.ALARM, alarm.toByteArray(), NO_VALUE);
                }
                response.addAlarms(alarm);
            }
            case DEACTIVATE -> {
                if (alarms.disarm(alarm)) {
                    backend.delete(Bucket.ALARM, alarm.toByteArray());
                    response.addAlarms(alarm);
                }
            }
            case UNRECOGNIZED -> {}
        }
        return response.build();
    }
}
