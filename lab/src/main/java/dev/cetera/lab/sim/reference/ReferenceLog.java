package dev.cetera.lab.sim.reference;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseCheckpoint;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.membershippb.ClusterVersionSetRequest;
import dev.cetera.cluster.Member;
import dev.cetera.cluster.Members;
import dev.cetera.entry.EntryPayload;
import dev.cetera.lab.model.AuthModel;
import dev.cetera.mvcc.Outcome;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.raftpb.MalformedException;
import dev.cetera.raftpb.RaftCodec;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import dev.cetera.version.VersionPolicy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The log that all members must agree on, with the model's state after each entry and the result of each request. The
/// first entry committed at an index is authoritative; a member that later has a different one violates a guarantee.
/// Confined to the simulation thread.
public final class ReferenceLog {
    /// The request that created a revision, and its result.
    record Change(InternalRaftRequest request, Outcome<? extends Message> outcome) {}

    public record Alarm(long member, AlarmType type) {}

    /// A token that is invalid from the entry at `index` onward.
    public record InvalidatedToken(String token, String user, long index) {}

    private record EndedLease(long lease, long index) {}

    /// The state after applying one entry.
    ///
    /// @param storedCheckpoints the leases whose checkpoint every member must have in its backend
    public record AppliedState(
            long revision,
            long compactRevision,
            Set<Long> leases,
            Set<Long> storedCheckpoints,
            Set<Long> members,
            Set<Long> learners,
            AuthModel authState) {}

    /// Notified of committed changes.
    public interface Listener {
        void onMemberAdded(String peerUrl);

        /// Called when a member's peer URLs change.
        void onMemberUpdated(String from, List<String> to);

        void onMemberRemoved(long id);

        /// Called when a member has applied a lease's revocation or expiry.
        void onLeaseEnded(long id);
    }

    private static final int MAX_VOTER_SETS = 3;

    private final List<Entry> committed = new ArrayList<>();
    private final List<AppliedState> appliedStates = new ArrayList<>();
    private final Map<Long, Change> changes = new HashMap<>();
    private final Set<Alarm> activeAlarms = new HashSet<>();
    private final Set<AlarmType> alarms = EnumSet.noneOf(AlarmType.class);

    /// The members for which a CORRUPT alarm is expected.
    private final Set<Long> expectedCorrupt = new HashSet<>();

    /// The number of committed CORRUPT alarms.
    private int corruptAlarmCount;

    private final Model model = new Model();
    private final Listener listener;
    private AuthModel authModel = AuthModel.INITIAL;
    private @Nullable Version clusterVersion;
    private Set<Long> members = Set.of();
    private Set<Long> learners = Set.of();
    private int promotions;
    private final Set<Long> storedCheckpoints = new HashSet<>();
    private int checkpoints;
    private final Map<Long, List<String>> peerUrls = new TreeMap<>();
    private @Nullable Version downgradeTarget;
    private long lastReleaseChange;
    private int releaseChanges;
    private Predicate<Version> permittedRelease = _ -> true;

    /// From this index on members may rebuild the v2 store from the backend, so that its indexes differ.
    private long v2StoreRebuiltFrom = Long.MAX_VALUE;

    private int leasesRevoked;
    private boolean ranOutOfSpace;

    /// The ended leases whose revocation no member is known to have applied yet, in log order.
    private final ArrayDeque<EndedLease> endedLeases = new ArrayDeque<>();

    /// The tokens that clients may hold, with their users. Members also expire idle tokens on their own.
    private final Map<String, String> tokens = new TreeMap<>();

    private final List<InvalidatedToken> invalidatedTokens = new ArrayList<>();
    private final PasswordHistory passwordHistory = new PasswordHistory();

    /// The most recent voter sets, newest last.
    private final ArrayDeque<Set<Long>> recentVoterSets = new ArrayDeque<>(List.of(Set.of()));

    /// The payloads of all requests in the log.
    private final Set<ByteString> requests = new HashSet<>();

    /// The attributes that members have published, as JSON, along with other v2 values.
    private final Set<String> published = new HashSet<>();

    public ReferenceLog(Listener listener) {
        this.listener = listener;
        appliedStates.add(new AppliedState(
                model.revision(), model.compactRevision(), Set.of(), Set.of(), members, learners, authModel));
    }

    public Model model() {
        return model;
    }

    /// Returns the highest index known to be committed.
    public long lastIndex() {
        return committed.size();
    }

    /// Returns the members as of the last committed entry.
    public Set<Long> members() {
        return members;
    }

    /// Returns the members that are learners.
    public Set<Long> learners() {
        return learners;
    }

    /// Returns the members that are not learners.
    public Set<Long> voters() {
        return without(members, learners);
    }

    /// Returns the voters after the entry at `index`.
    public Set<Long> votersAt(long index) {
        var state = appliedStates.get((int) index);
        return without(state.members(), state.learners());
    }

    private static Set<Long> without(Set<Long> ids, Set<Long> excluded) {
        var remaining = new TreeSet<>(ids);
        remaining.removeAll(excluded);
        return remaining;
    }

    public int promotions() {
        return promotions;
    }

    /// Returns the number of lease checkpoints in the log, excluding those that clear one.
    public int checkpoints() {
        return checkpoints;
    }

    /// Returns the peer URLs of each member.
    public Collection<List<String>> peerUrls() {
        return Collections.unmodifiableCollection(peerUrls.values());
    }

    /// Returns the voter sets that a member may still use for its quorum, newest last.
    public Collection<Set<Long>> recentVoterSets() {
        return recentVoterSets;
    }

    /// Returns whether a member has ever published these client URLs.
    public boolean wasPublished(String name, List<String> clientUrls) {
        var urls = String.join("\",\"", clientUrls);
        return published.contains("{\"name\":\"" + name + "\",\"clientURLs\":[\"" + urls + "\"]}");
    }

    /// Returns the maximum number of leases that existed at once.
    public int maxLeases() {
        return appliedStates.stream()
                .mapToInt(appliedState -> appliedState.leases().size())
                .max()
                .orElse(0);
    }

    public Entry entry(long index) {
        return committed.get((int) index - 1);
    }

    /// Returns the number of leases that were revoked or expired.
    public int leasesRevoked() {
        return leasesRevoked;
    }

    /// Returns whether a NOSPACE alarm was ever raised.
    public boolean ranOutOfSpace() {
        return ranOutOfSpace;
    }

    /// Allows a CORRUPT alarm for a member. No simulated member is really corrupt, so any other such alarm is a
    /// violation.
    public void expectCorruptAlarm(long member) {
        expectedCorrupt.add(member);
    }

    /// Returns the number of committed CORRUPT alarms.
    public int corruptAlarmCount() {
        return corruptAlarmCount;
    }

    /// Returns the members with an active CORRUPT alarm.
    public List<Long> corruptMembers() {
        return activeAlarms.stream()
                .filter(alarm -> alarm.type() == AlarmType.CORRUPT)
                .map(Alarm::member)
                .sorted()
                .toList();
    }

    public AuthModel authState() {
        return authModel;
    }

    /// Returns whether the predicate held for the members and auth state after any entry.
    boolean anyStateMatches(BiPredicate<Set<Long>, AuthModel> predicate) {
        return appliedStates.stream()
                .anyMatch(appliedState -> predicate.test(appliedState.members(), appliedState.authState()));
    }

    /// Returns the user of each token that no entry has invalidated.
    public Map<String, String> tokens() {
        return Collections.unmodifiableMap(tokens);
    }

    /// Returns whether a user was permitted to watch a range at any time since a revision was created. A user who
    /// regains permission may receive the event then.
    public boolean mayHaveWatched(long revision, String user, ByteString key, ByteString end) {
        for (int i = appliedStates.size() - 1; i >= 0 && appliedStates.get(i).revision() >= revision; i--) {
            if (appliedStates.get(i).authState().mayWatch(user, key, end)) {
                return true;
            }
        }
        return false;
    }

    /// Returns the state after the entry at `index`.
    public AppliedState stateAt(long index) {
        return appliedStates.get((int) index);
    }

    /// Returns the request that created a revision, or null if there is none.
    @Nullable
    Change changeAt(long revision) {
        return changes.get(revision);
    }

    public Set<Alarm> raisedAlarms() {
        return Collections.unmodifiableSet(activeAlarms);
    }

    public List<InvalidatedToken> invalidatedTokens() {
        return Collections.unmodifiableList(invalidatedTokens);
    }

    public long v2StoreRebuiltFrom() {
        return v2StoreRebuiltFrom;
    }

    PasswordHistory passwordHistory() {
        return passwordHistory;
    }

    // Log

    /// Records that some member has applied the log up to this index.
    public void onApplied(long index) {
        for (var next = endedLeases.peek(); next != null && next.index() <= index; next = endedLeases.peek()) {
            endedLeases.remove();
            listener.onLeaseEnded(next.lease());
        }
    }

    /// Records that a member has committed an entry.
    ///
    /// @return whether the entry was not known to be committed before
    public boolean commit(String memberName, Entry entry) throws IOException, MalformedException {
        if (entry.index() <= committed.size()) {
            var existing = entry(entry.index());
            check(
                    existing.equals(entry),
                    () -> memberName + " has " + entry + " as committed, and committed was " + existing);
            return false;
        }
        check(
                entry.index() == committed.size() + 1,
                () -> memberName + " has committed " + entry + ", but no member committed " + (committed.size() + 1));
        committed.add(entry);
        apply(entry);
        storedCheckpoints.retainAll(model.leases().keySet());
        appliedStates.add(new AppliedState(
                model.revision(),
                model.compactRevision(),
                leases(),
                Set.copyOf(storedCheckpoints),
                members,
                learners,
                authModel));
        return true;
    }

    private Set<Long> leases() {
        var previous = appliedStates.getLast().leases();
        var current = model.leases().keySet();
        return previous.equals(current) ? previous : new TreeSet<>(current);
    }

    private void apply(Entry entry) throws IOException, MalformedException {
        if (entry.type() != EntryType.NORMAL) {
            reconfigure(entry);
            return;
        }
        var decoded = EntryPayload.decode(entry.data());
        var version = Members.versionSetBy(decoded);
        if (version != null) {
            check(
                    !VersionPolicy.isDecided(clusterVersion)
                            || version.equals(clusterVersion)
                            || version.equals(downgradeTarget),
                    () -> "entry " + entry.index() + " moves the cluster version from " + clusterVersion + " to "
                            + version + " without a request");
            clusterVersion = version;
        }
        switch (decoded) {
            case EntryPayload.Empty() -> {}
            case EntryPayload.V2(var request) -> {
                checkUnique(request.getID(), entry);
                published.add(request.getVal());
            }
            case EntryPayload.V3 payload -> {
                checkUnique(payload.id(), entry);
                var request = payload.request();
                if (Members.isMembershipRequest(request)) {
                    applyToCluster(request);
                } else {
                    apply(request);
                }
            }
        }
    }

    private void applyToCluster(InternalRaftRequest request) {
        if (request.hasClusterMemberAttrSet()) {
            var attributes = request.getClusterMemberAttrSet().getMemberAttributes();
            published.add(new Member.Attributes(attributes.getName(), attributes.getClientUrlsList()).json());
        } else if (request.hasClusterVersionSet()) {
            if (!request.hasV2() || Feature.BACKEND_MEMBERSHIP.in(clusterVersion)) {
                v2StoreRebuiltFrom = Math.min(v2StoreRebuiltFrom, committed.size());
            }
            if (request.getClusterVersionSet().hasPrecondition()) {
                changeRelease(request.getClusterVersionSet());
            }
        } else if (request.getDowngradeInfoSet().getEnabled()) {
            downgradeTarget = Version.parse(request.getDowngradeInfoSet().getVer());
        }
    }

    /// Applies a change of release. It ignores v2 keys, because runs with v2 clients never request a release
    /// without the v2 API.
    private void changeRelease(ClusterVersionSetRequest request) {
        var expected = request.getPrecondition();
        var target = Version.parse(request.getVer());
        int maxLearners =
                Feature.CONFIGURABLE_LEARNER_LIMIT.in(target) ? Integer.MAX_VALUE : Feature.LEARNERS.in(target) ? 1 : 0;
        if (Objects.equals(Version.parse(expected.getVer()), clusterVersion)
                && Set.copyOf(expected.getMemberIDsList()).equals(members)
                && learners.size() <= maxLearners) {
            check(
                    target != null && permittedRelease.test(target),
                    () -> "entry " + committed.size() + " changes the release to " + target + " without a request");
            clusterVersion = target;
            lastReleaseChange = committed.size();
            releaseChanges++;
            if (!Feature.LEASE_CHECKPOINTS.in(target)) {
                storedCheckpoints.clear();
            }
        }
    }

    public @Nullable Version clusterVersion() {
        return clusterVersion;
    }

    /// Returns the index of the last entry that changed the release on request, or 0 if there is none.
    public long lastReleaseChange() {
        return lastReleaseChange;
    }

    /// Restricts the versions that a change of release may set from now on.
    public void permitReleaseChanges(Predicate<Version> permitted) {
        permittedRelease = permitted;
    }

    public int releaseChanges() {
        return releaseChanges;
    }

    /// Returns the target of the last enabled downgrade, or null if there was none.
    public @Nullable Version downgradeTarget() {
        return downgradeTarget;
    }

    private void apply(InternalRaftRequest request) {
        if (request.hasLeaseCheckpoint()) {
            request.getLeaseCheckpoint().getCheckpointsList().forEach(this::checkpoint);
            return;
        }
        if (request.hasAlarm()) {
            applyAlarm(request.getAlarm());
            return;
        }
        if (consumesSpace(request) && alarms.contains(AlarmType.NOSPACE)) {
            return; // rejected
        }
        if (changesData(request) && alarms.contains(AlarmType.CORRUPT)) {
            return; // rejected
        }
        if (!authModel.allows(request, model::attachedKeys, clusterVersion)) {
            return; // rejected
        }
        if (AuthModel.isAuthRequest(request)) {
            var previous = authModel;
            authModel = previous.after(request, clusterVersion);
            trackTokens(request, previous);
            return;
        }
        long previous = model.revision();
        var outcome = model.apply(request);
        if (model.revision() > previous) {
            changes.put(model.revision(), new Change(request, outcome));
        }
        if (request.hasLeaseRevoke() && outcome instanceof Outcome.Success) {
            leasesRevoked++;
            endedLeases.add(new EndedLease(request.getLeaseRevoke().getID(), committed.size()));
        }
    }

    private void checkpoint(LeaseCheckpoint checkpoint) {
        // A checkpoint may be in flight during a downgrade.
        check(
                Feature.LEASE_CHECKPOINTS.in(clusterVersion) || releaseChanges > 0,
                () -> "a lease checkpoint at version " + clusterVersion);
        boolean clears = checkpoint.getRemainingTTL() == 0;
        checkpoints += clears ? 0 : 1;
        if (!clears && Feature.LEASE_CHECKPOINTS_PERSISTED.in(clusterVersion)) {
            storedCheckpoints.add(checkpoint.getID());
        } else {
            storedCheckpoints.remove(checkpoint.getID());
        }
    }

    /// Tracks tokens. A password change, the deletion of the user and disabling auth invalidate them.
    private void trackTokens(InternalRaftRequest request, AuthModel previous) {
        if (request.hasAuthenticate()) {
            var authenticate = request.getAuthenticate();
            if (previous.enabled() && previous.users().containsKey(authenticate.getName())) {
                tokens.put(authenticate.getSimpleToken() + "." + committed.size(), authenticate.getName());
            }
        } else if (authModel.revision() != previous.revision()) {
            passwordHistory.record(request, committed.size());
            invalidateTokens(user -> request.hasAuthDisable()
                    || (request.hasAuthUserChangePassword()
                            && request.getAuthUserChangePassword().getName().equals(user))
                    || (request.hasAuthUserDelete()
                            && request.getAuthUserDelete().getName().equals(user)));
        }
    }

    private void invalidateTokens(Predicate<String> userFilter) {
        tokens.forEach((token, user) -> {
            if (userFilter.test(user)) {
                invalidatedTokens.add(new InvalidatedToken(token, user, committed.size()));
            }
        });
        tokens.values().removeIf(userFilter);
    }

    private void applyAlarm(AlarmRequest request) {
        var alarm = request.getAlarm();
        switch (request.getAction()) {
            case ACTIVATE -> {
                check(
                        alarm != AlarmType.CORRUPT || expectedCorrupt.contains(request.getMemberID()),
                        () -> Long.toHexString(request.getMemberID())
                                + " gets a CORRUPT alarm although its keys are intact");
                corruptAlarmCount += alarm == AlarmType.CORRUPT ? 1 : 0;
                activeAlarms.add(new Alarm(request.getMemberID(), alarm));
                ranOutOfSpace |= alarm == AlarmType.NOSPACE;
            }
            case DEACTIVATE -> activeAlarms.remove(new Alarm(request.getMemberID(), alarm));
            case GET, UNRECOGNIZED -> {}
        }
        alarms.clear();
        activeAlarms.forEach(active -> alarms.add(active.type()));
    }

    /// Returns whether the request is rejected under a CORRUPT alarm.
    private static boolean changesData(InternalRaftRequest request) {
        return request.hasPut()
                || request.hasDeleteRange()
                || request.hasTxn()
                || request.hasCompaction()
                || request.hasLeaseGrant()
                || request.hasLeaseRevoke();
    }

    /// Returns whether the request is rejected under a NOSPACE alarm.
    private boolean consumesSpace(InternalRaftRequest request) {
        return request.hasPut() || request.hasLeaseGrant() || containsPut(request.getTxn());
    }

    /// Returns whether a transaction contains a put. Before 3.5, nested transactions are not counted.
    private boolean containsPut(TxnRequest txn) {
        boolean nested = Feature.COUNTS_NESTED_PUTS.in(Releases.appliedAt(clusterVersion));
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .anyMatch(
                        op -> op.hasRequestPut() || (nested && op.hasRequestTxn() && containsPut(op.getRequestTxn())));
    }

    /// Checks that no request is committed twice. The ID alone may repeat, because it derives from the wall clock
    /// at startup, which may have been set back.
    private void checkUnique(long requestId, Entry entry) {
        check(
                requestId == 0 || requests.add(ByteString.copyFrom(entry.data())),
                () -> "the request " + Long.toHexString(requestId) + " at " + entry + " is in the log already");
    }

    private void reconfigure(Entry entry) throws MalformedException {
        var change = RaftCodec.decodeConfChange(entry.data());
        var newMembers = new TreeSet<>(members);
        var votersBefore = voters();
        var newLearners = new TreeSet<>(learners);
        switch (change.type()) {
            case ADD_NODE, ADD_LEARNER -> {
                if (parseContext(change).has("isPromote")) {
                    promotions += newLearners.remove(change.nodeId()) ? 1 : 0;
                    break;
                }
                boolean isLearner = change.type() == ConfChange.Type.ADD_LEARNER;
                if (isLearner && !learners.isEmpty()) {
                    break; // rejected: at most one learner is allowed
                }
                // If two operators add the same peer URL concurrently, only the first succeeds.
                var urls = peerUrls(change);
                boolean isNew =
                        peerUrls.values().stream().noneMatch(existingUrls -> !Collections.disjoint(existingUrls, urls));
                if (isNew && newMembers.add(change.nodeId())) {
                    peerUrls.put(change.nodeId(), urls);
                    if (isLearner) {
                        newLearners.add(change.nodeId());
                    }
                    listener.onMemberAdded(urls.getFirst());
                }
            }
            case REMOVE_NODE -> {
                peerUrls.remove(change.nodeId());
                newLearners.remove(change.nodeId());
                if (newMembers.remove(change.nodeId())) {
                    listener.onMemberRemoved(change.nodeId());
                }
            }
            case UPDATE_NODE -> {
                if (members.contains(change.nodeId())) {
                    var urls = peerUrls(change);
                    var previous = Objects.requireNonNull(peerUrls.put(change.nodeId(), urls));
                    listener.onMemberUpdated(previous.getFirst(), urls);
                }
            }
        }
        members = newMembers;
        learners = newLearners;
        if (!voters().equals(votersBefore)) {
            recentVoterSets.add(voters());
            if (recentVoterSets.size() > MAX_VOTER_SETS) {
                recentVoterSets.remove();
            }
        }
    }

    private static JsonObject parseContext(ConfChange change) {
        return JsonParser.parseString(new String(change.context(), StandardCharsets.UTF_8))
                .getAsJsonObject();
    }

    private static List<String> peerUrls(ConfChange change) {
        return parseContext(change).getAsJsonArray("peerURLs").asList().stream()
                .map(JsonElement::getAsString)
                .toList();
    }

    public static void check(boolean condition, java.util.function.Supplier<String> message) {
        if (!condition) {
            throw violation(message.get());
        }
    }

    public static AssertionError violation(String message) {
        return new AssertionError(message);
    }
}
