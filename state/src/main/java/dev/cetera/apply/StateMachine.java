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
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.AuthStore;
import dev.cetera.auth.Authorization;
import dev.cetera.auth.CredentialProviders;
import dev.cetera.cluster.Members;
import dev.cetera.cluster.Membership;
import dev.cetera.entry.EntryPayload;
import dev.cetera.entry.Operations;
import dev.cetera.lease.GrantResult;
import dev.cetera.lease.LeaseRow;
import dev.cetera.lease.Lessor;
import dev.cetera.mvcc.ChangeListener;
import dev.cetera.mvcc.Changes;
import dev.cetera.mvcc.Compaction;
import dev.cetera.mvcc.KvHash;
import dev.cetera.mvcc.Outcome;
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
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// All replicated state of a member, and the one way to change it.
///
/// Confined to the applier, except what its parts say of themselves: [Store] and [Lessor] are read from any
/// thread, [Alarms], [AuthStore] and [Members] show a moment.
public final class StateMachine {
    /// The state as the files held it, and what is still to be done.
    ///
    /// @param unfinished a compaction that was accepted but not done when the member stopped
    public record Opened(StateMachine machine, @Nullable Compaction unfinished) {}

    private static final double ANSWERS_HEAP_SHARE = 0.375;

    /// Of a range that is one key.
    private static final byte[] NO_END = {};

    private static final byte[] NO_VALUE = {};

    private final Backend backend;
    private final Store store;
    private final Lessor lessor;
    private final Alarms alarms;
    private final AuthStore authStore;
    private final V2Store legacy;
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

    /// Entries up to here have changed the backend before; replaying them rebuilds only what lives in memory.
    private long contained;

    private long growths;
    private @Nullable String lastOperation;

    private StateMachine(
            Backend backend,
            Store store,
            Lessor lessor,
            Alarms alarms,
            AuthStore.Loaded loadedAccounts,
            CredentialProviders credentialProviders,
            V2Store legacy,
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
        this.authStore = AuthStore.restore(
                loadedAccounts, this::store, credentialProviders.sessions(), this::clusterVersion, rules);
        this.authApplier = new AuthApplier(authStore, credentialProviders.hashing(), this::clusterVersion, rules);
        this.legacy = legacy;
        this.members = members;
        this.membershipApplier = new MembershipApplier(members, legacy, backend, rules, release, 0);
        this.logCompatibility = new LogCompatibility(members.now().version());
        this.quota = quota;
        this.memory = new StateMemory(memoryBytes, store, lessor, authStore, legacy);
        this.budget = budget;
        this.txnApplier = new TxnApplier(lessor, budget);
        this.release = release;
        this.watchers = watchers;
        this.contained = backend.consistentIndex();
    }

    /// As below, with the usual limits.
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
                watchers);
    }

    /// The state that the backend and the legacy tree hold.
    ///
    /// @param members  loaded from `legacy`
    /// @param release     of this program: a cluster that has gone beyond it is refused
    /// @param credentialProviders for passwords and tokens
    /// @param watchers    told of every change, on the applier; must not block
    public static Opened open(
            Backend backend,
            V2Store legacy,
            Members members,
            long minLeaseTtlSeconds,
            long quotaBytes,
            Version release,
            CredentialProviders credentialProviders,
            StateLimits limits,
            ChangeListener watchers)
            throws IOException {
        var lessor = new Lessor(minLeaseTtlSeconds, limits.leases());
        var rows = new ArrayList<LeaseRow>();
        backend.forEach(Bucket.LEASE, (key, value) -> rows.add(new LeaseRow(key, value)));
        var restored = Store.restore(backend, limits.store());
        var raised = new ArrayList<byte[]>();
        backend.forEach(Bucket.ALARM, (key, _) -> raised.add(key));
        Alarms alarms;
        AuthStore.Loaded accounts;
        try {
            lessor.restore(rows, restored.leases());
            alarms = Alarms.restore(raised);
            accounts = AuthStore.read(AuthRows.of(backend));
        } catch (InvalidProtocolBufferException damaged) {
            throw ReceivedState.unreadable(backend.path(), damaged);
        }
        var machine = new StateMachine(
                backend,
                restored.store(),
                lessor,
                alarms,
                accounts,
                credentialProviders,
                legacy,
                members,
                new Quota(quotaBytes, backend::size),
                limits.memoryBytes(),
                ResponseMemoryBudget.ofHeap(ANSWERS_HEAP_SHARE, limits.freeAnswerBytes()),
                release,
                watchers);
        return new Opened(machine, restored.unfinished());
    }

    public Backend backend() {
        return backend;
    }

    public Store store() {
        return store;
    }

    /// For answers that are made as a whole.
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
        return legacy;
    }

    /// The legacy tree as a snapshot carries it: members, cluster version and the keys of the v2 API.
    public byte[] saveLegacy() {
        return legacy.save();
    }

    /// Whether keys of the v2 API have come to their end: they go when a leader says so, by [V2Store#sync].
    public boolean haveLegacyKeysEnded(long nowUnixNanos) {
        return legacy.hasEnded(nowUnixNanos);
    }

    /// Answers a range from the newest moment, as a whole.
    ///
    /// @param reservation for the key-values of the answer
    public Outcome<RangeExecutor.Ranged> read(RangeRequest request, ResponseMemoryBudget.Reservation reservation)
            throws IOException {
        return store.read(view -> RangeExecutor.range(view::range, request, reservation.again()));
    }

    /// Reads a transaction of ranges alone, from the newest moment.
    public Outcome<TxnResponse> read(TxnRequest request) throws IOException {
        return store.read(view -> txnApplier.read(view, request));
    }

    /// Serves HashKV as etcd of the cluster's version does.
    ///
    /// @param revision 0 or less for the current one
    public Outcome<KvHash> hashKv(long revision) throws IOException {
        var ofCompaction = store.compactionHashes().at(revision);
        return ofCompaction != null
                ? new Outcome.Done<>(ofCompaction)
                : store.hashKv(
                        revision,
                        Feature.HASH_AT_COMPACTED_REVISION.in(members.now().version()));
    }

    /// Why a transaction that changes keys would be refused for its ranges, were it applied now; null where nothing
    /// or something else would refuse it.
    public @Nullable Refusal refusesRanges(TxnRequest request) throws IOException {
        while (true) {
            var now = store.view();
            var refusal = txnApplier.refusesRanges(now, request);
            if (!now.isOvertaken()) {
                return refusal;
            }
        }
    }

    // ---- the applier's ----

    /// Replaces the membership of the snapshot by that of the backend, which is ahead of it. Must be called before
    /// the first entry is applied.
    public void loadMembership(Membership stored) throws IOException {
        legacy.recover(Members.toV2Store(stored));
        members.load();
        membershipApplier = new MembershipApplier(members, legacy, backend, rules, release, contained);
    }

    /// The index up to which the membership reflects the log although those entries may not be applied yet. No
    /// snapshot may be taken before it.
    public long membershipIndex() {
        return membershipApplier.skipUpTo();
    }

    /// Whether etcd of the cluster version could not replay the entries since the last snapshot.
    public boolean needsSnapshot() {
        return logCompatibility.needsSnapshot(clusterVersion());
    }

    /// Encodes the v2 store for a snapshot on this member's disk.
    public byte[] takeSnapshot() {
        logCompatibility = new LogCompatibility(clusterVersion());
        return saveLegacy();
    }

    /// Goes over to the state that another member has sent, which is a later one of the same history. Readers
    /// see the one or the other; the key index exists twice meanwhile, for as long as it is read. After an
    /// error the member must stop: a restart goes on from the old files or the new ones.
    ///
    /// @param database came with the snapshot and contains at least what it covers
    /// @return a compaction that is to be driven on, null for none
    /// @throws IncompatibleVersionException when the cluster has gone beyond this release
    public @Nullable Compaction install(Replacement database, Snapshot snapshot) throws IOException {
        var received = ReceivedState.read(database, store.limits());
        var unfinished = new @Nullable Compaction[1];
        backend.replaceBy(database, () -> {
            // Rights first: readers look at them again when they have read, so nobody gets new keys under old ones.
            authStore.replaceBy(received.accounts());
            unfinished[0] = store.replaceBy(received.contents());
        });
        lessor.restore(received.leases(), received.contents().leases());
        alarms.replaceBy(received.alarms());
        contained = backend.consistentIndex();
        try {
            legacy.recover(ReceivedState.v2Store(backend, snapshot));
            members.load();
        } catch (V2FormatException damaged) {
            throw new IOException("cannot read the snapshot's v2 store", damaged);
        }
        var version = members.now().version();
        if (version != null) {
            requireServable(version, release);
        }
        membershipApplier = new MembershipApplier(members, legacy, backend, rules, release, 0);
        logCompatibility = new LogCompatibility(version);
        watchers.restart(store.view().revision());
        return unfinished[0];
    }

    /// Returns the number of applied requests that could add keys, revisions or leases.
    public long growths() {
        return growths;
    }

    /// As below, by the rules of the cluster version. It never defers the entry.
    public ApplyResult apply(Entry entry, long nowNanos, long nowUnixNanos) throws IOException {
        return apply(entry, nowNanos, nowUnixNanos, ReleaseSource.CLUSTER_VERSION);
    }

    /// Applies one committed entry, the next one after the last.
    ///
    /// @param nowNanos     for the deadline of a new lease, where this member counts down
    /// @param nowUnixNanos for the time to live in the history of the v2 API's events; never decides anything
    /// @throws IOException           when the disk fails, or the entry can't be read, or asks for what this
    ///                               version does not implement: a member that goes on would drift away from
    ///                               the others
    public ApplyResult apply(Entry entry, long nowNanos, long nowUnixNanos, ReleaseSource releases) throws IOException {
        lastOperation = null;
        rules.beginEntry(releases);
        var versionBefore = clusterVersion();
        ApplyResult applied;
        try {
            applied = switch (entry.type()) {
                case NORMAL -> applyNormal(entry, nowNanos, nowUnixNanos);
                case CONF_CHANGE -> membershipApplier.change(entry);
                case CONF_CHANGE_V2 -> membershipApplier.changeSeveral(entry);
            };
        } catch (EntryRules.UnknownReleaseException unknown) {
            return new ApplyResult.Deferred(unknown.feature);
        }
        if (rules.deviated()) {
            logCompatibility.recordReleaseDependent();
        }
        if (applied instanceof ApplyResult.Configuration(var change, var _)
                && change.type() == ConfChange.Type.ADD_LEARNER) {
            logCompatibility.recordLearner();
        }
        if (entry.index() > contained && !Objects.equals(versionBefore, clusterVersion())) {
            versionChanged();
        }
        membershipApplier.end(entry);
        backend.consistentIndex(Math.max(entry.index(), contained));
        return applied;
    }

    /// Without checkpoints, renewals do not clear them. One that remained would shorten its lease after an upgrade.
    private void versionChanged() {
        if (VersionPolicy.isDecided(clusterVersion()) && !Feature.LEASE_CHECKPOINTS.in(clusterVersion())) {
            lessor.clearCheckpoints().forEach(row -> backend.put(Bucket.LEASE, row.key(), row.value()));
        }
    }

    /// The [operation][Operations] of the last applied entry; null if it was empty, a replay or about membership or v2.
    public @Nullable String lastOperation() {
        return lastOperation;
    }

    private ApplyResult applyNormal(Entry entry, long nowNanos, long nowUnixNanos) throws IOException {
        var payload = EntryPayload.decode(entry.data());
        logCompatibility.record(payload);
        return switch (payload) {
            case EntryPayload.Empty() -> new ApplyResult.NewTerm(entry.term());
            case EntryPayload.V2(var request) -> membershipApplier.legacy(entry, request, nowUnixNanos);
            case EntryPayload.V3 request
            when Members.concerns(request.request()) -> membershipApplier.request(entry, request);
            case EntryPayload.V3 request when entry.index() > contained -> applyRequest(request, entry, nowNanos);
            case EntryPayload.V3(var request) -> {
                if (authApplier.dependsOnRelease(request)) {
                    logCompatibility.recordReleaseDependent();
                }
                yield new ApplyResult.Nothing();
            }
        };
    }

    /// Checks that a program of this release may serve a cluster of that version.
    ///
    /// @throws IncompatibleVersionException when it may not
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
        rules.proposedAs(payload.id());
        if (request.hasLeaseCheckpoint()) {
            // Neither alarms nor permissions apply to it.
            return new ApplyResult.Request(payload.id(), checkpoint(request.getLeaseCheckpoint()), false);
        }
        var refusal = refusalByAlarm(request);
        if (refusal == null) {
            refusal = refusalByRights(request);
        }
        if (refusal != null) {
            return new ApplyResult.Request(payload.id(), new Outcome.Refused<>(refusal), false);
        }
        var account = authApplier.apply(request, entry.index());
        if (account != null) {
            return new ApplyResult.Account(payload.id(), account, request);
        }
        if (request.hasCompaction()) {
            return compact(payload.id(), request.getCompaction());
        }
        if (request.hasLeaseRevoke()) {
            long lease = request.getLeaseRevoke().getID();
            return new ApplyResult.Revoked(payload.id(), revoke(lease), lease);
        }
        if (memory.growth(request) > 0) {
            growths++;
        }
        // etcd applies what it has no room for and answers that there was none: all members must do the same.
        boolean overQuota = !quota.allows(request, Releases.applying(clusterVersion()));
        Outcome<? extends Message> outcome = change(request, entry, nowNanos);
        boolean exceeded = overQuota && isCarriedOut(outcome);
        return new ApplyResult.Request(
                payload.id(), exceeded ? new Outcome.Refused<>(Refusal.NO_SPACE) : outcome, exceeded);
    }

    private static boolean isCarriedOut(Outcome<?> outcome) {
        return switch (outcome) {
            case Outcome.Done<?> _ -> true;
            case Outcome.Refused<?>(var why) -> why == Refusal.ANSWER_TOO_LARGE;
        };
    }

    private @Nullable Refusal refusalByAlarm(InternalRaftRequest request) {
        boolean changes = request.hasPut()
                || request.hasDeleteRange()
                || request.hasTxn()
                || request.hasCompaction()
                || request.hasLeaseGrant()
                || request.hasLeaseRevoke();
        if (changes && alarms.raised(AlarmType.CORRUPT)) {
            return Refusal.CORRUPT;
        }
        return alarms.raised(AlarmType.NOSPACE) && Quota.needsSpace(request, rules) ? Refusal.NO_SPACE : null;
    }

    private @Nullable Refusal refusalByRights(InternalRaftRequest request) {
        var authSnapshot = authStore.now();
        return authSnapshot.enabled()
                ? Authorization.log(authSnapshot, AuthInfo.of(request.getHeader()), lessor::nextKey, rules)
                        .request(request)
                : null;
    }

    private @Nullable Version clusterVersion() {
        return members.now().version();
    }

    private Outcome<? extends Message> change(InternalRaftRequest request, Entry entry, long nowNanos)
            throws IOException {
        if (request.hasPut()) {
            return inTransaction(txn -> txnApplier.put(txn, request.getPut()));
        }
        if (request.hasTxn()) {
            View before = store.view();
            return inTransaction(txn -> txnApplier.txn(txn, before, request.getTxn()));
        }
        if (request.hasDeleteRange()) {
            return inTransaction(txn -> txnApplier.delete(txn, request.getDeleteRange()));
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
            // Nobody proposes reads any more; there is nothing to change.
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
        Outcome<T> take(WriteTxn txn) throws IOException;
    }

    private <T> Outcome<T> inTransaction(Step<T> step) throws IOException {
        var txn = store.begin();
        var outcome = step.take(txn);
        publish(txn.end());
        return outcome;
    }

    private void publish(Changes changes) {
        if (!changes.events().isEmpty()) {
            watchers.accept(changes);
        }
    }

    private ApplyResult compact(long id, CompactionRequest request) {
        boolean hashed = Feature.COMPACTION_HASHES.in(members.now().version());
        return switch (store.compact(request.getRevision(), hashed)) {
            case Outcome.Refused<Compaction>(var why) -> new ApplyResult.Request(id, new Outcome.Refused<>(why), false);
            case Outcome.Done<Compaction>(var physicalHalf) -> {
                var response = CompactionResponse.newBuilder()
                        .setHeader(TxnApplier.header(store.view().revision()));
                yield new ApplyResult.Compacting(
                        id, new Outcome.Done<>(response.build()), physicalHalf, request.getPhysical());
            }
        };
    }

    private Outcome<LeaseGrantResponse> grant(LeaseGrantRequest request, long nowNanos) {
        return switch (lessor.grant(request.getID(), request.getTTL(), nowNanos)) {
            case GrantResult.Refused(var why) -> new Outcome.Refused<>(why);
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

    private Outcome<LeaseRevokeResponse> revoke(long id) {
        var keys = lessor.revoke(id);
        if (keys == null) {
            return new Outcome.Refused<>(Refusal.LEASE_NOT_FOUND);
        }
        var txn = store.begin();
        for (var key : keys) {
            txn.deleteRange(key, NO_END);
        }
        publish(txn.end());
        backend.delete(Bucket.LEASE, lessor.forget(id));
        return new Outcome.Done<>(LeaseRevokeResponse.getDefaultInstance());
    }

    private AlarmResponse alarm(AlarmRequest request) {
        var response = AlarmResponse.newBuilder();
        var alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue()) // also one that only later releases know
                .build();
        switch (request.getAction()) {
            case GET ->
                alarms.list().stream()
                        .filter(raised -> request.getAlarm() == AlarmType.NONE
                                || raised.getAlarmValue() == request.getAlarmValue())
                        .forEach(response::addAlarms);
            case ACTIVATE -> {
                // No alarm of nobody encodes to nothing, and the file takes no empty key.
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
