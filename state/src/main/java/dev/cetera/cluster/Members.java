package dev.cetera.cluster;

import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.api.membershippb.Attributes;
import dev.cetera.api.membershippb.ClusterMemberAttrSetRequest;
import dev.cetera.api.membershippb.ClusterVersionSetRequest;
import dev.cetera.api.membershippb.DowngradeInfoSetRequest;
import dev.cetera.api.membershippb.VersionPrecondition;
import dev.cetera.entry.EntryPayload;
import dev.cetera.raft.ConfChange;
import dev.cetera.raft.ConfChangeV2;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Store;
import dev.cetera.version.ApplyRules;
import dev.cetera.version.Feature;
import dev.cetera.version.Releases;
import dev.cetera.version.Version;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// The cluster's members and its version, stored in the v2 store.
///
/// Confined to the applier thread, except for [#current], which any thread may call.
///
/// Invariant: [#current] equals what [#load] would read from the v2 store, apart from the downgrade target.
public final class Members {
    private static final byte[] NO_CONTEXT = new byte[0];

    private final V2Store store;
    private final MemberTree tree;
    private final long maxLearners;
    private volatile Membership current = Membership.NONE;

    /// Creates an instance with a limit of one learner. Call [#load] unless the store is empty.
    public Members(V2Store store) {
        this(store, 1);
    }

    /// Creates an instance with a limit on learners, which applies at cluster versions where it is configurable.
    public Members(V2Store store, long maxLearners) {
        this.store = store;
        this.tree = new MemberTree(store);
        this.maxLearners = maxLearners;
    }

    /// Encodes a v2 store that contains only this membership, as in the raft snapshots of etcd 3.6 and later.
    public static byte[] toV2Store(Membership membership) {
        var store = new V2Store();
        var tree = new MemberTree(store);
        for (var member : membership.members()) {
            tree.add(member);
            tree.setAttributes(member);
        }
        membership.removed().stream().sorted().forEach(tree::markRemoved);
        if (membership.version() != null) {
            tree.setVersion(membership.version());
        }
        return store.save();
    }

    /// Returns an independent copy for trying out changes.
    public Members copy() throws V2FormatException {
        var store = new V2Store();
        store.recover(toV2Store(current));
        var copy = new Members(store, maxLearners);
        copy.load();
        return copy;
    }

    /// Sets the downgrade target after [#load]. Only the backend stores it.
    public void restoreDowngrade(@Nullable Version target) {
        current = current.withDowngradeTarget(target);
    }

    /// Returns the membership as of the last applied entry.
    public Membership current() {
        return current;
    }

    /// Loads the membership from the v2 store, after the store was recovered from a snapshot.
    ///
    /// @throws V2FormatException if the membership keys are malformed
    public void load() throws V2FormatException {
        current = tree.load();
    }

    // Conf changes

    /// Returns the reason why a conf change cannot be applied, or null if it can.
    ///
    /// @throws V2FormatException if its context is malformed
    public @Nullable MembershipRefusal validate(ConfChange change) throws V2FormatException {
        return validate(change, clusterRules());
    }

    private ApplyRules clusterRules() {
        return ApplyRules.of(Releases.appliedAt(current.version()));
    }

    private @Nullable MembershipRefusal validate(ConfChange change, ApplyRules rules) throws V2FormatException {
        var id = change.nodeId();
        if (current.isRemoved(id)) {
            return MembershipRefusal.ID_REMOVED;
        }
        var member = current.member(id);
        return switch (change.type()) {
            case ADD_NODE -> {
                var context = context(change);
                yield context.promote() ? validatePromotion(member) : validateAddition(member, context.member());
            }
            case ADD_LEARNER -> {
                var refusal = validateAddition(member, context(change).member());
                yield refusal == null && isAtLearnerLimit(rules) ? MembershipRefusal.TOO_MANY_LEARNERS : refusal;
            }
            case REMOVE_NODE -> member == null ? MembershipRefusal.ID_NOT_FOUND : null;
            case UPDATE_NODE ->
                member == null
                        ? MembershipRefusal.ID_NOT_FOUND
                        : isPeerUrlInUse(context(change).member()) ? MembershipRefusal.PEER_URL_EXISTS : null;
        };
    }

    private static @Nullable MembershipRefusal validatePromotion(@Nullable Member member) {
        if (member == null) {
            return MembershipRefusal.ID_NOT_FOUND;
        }
        return member.learner() ? null : MembershipRefusal.NOT_A_LEARNER;
    }

    private @Nullable MembershipRefusal validateAddition(@Nullable Member existing, Member added) {
        if (existing != null) {
            return MembershipRefusal.ID_EXISTS;
        }
        return isPeerUrlInUse(added) ? MembershipRefusal.PEER_URL_EXISTS : null;
    }

    /// Returns whether another member has one of these peer URLs, compared as exact strings.
    private boolean isPeerUrlInUse(Member changed) {
        return current.members().stream()
                .filter(other -> other.id() != changed.id())
                .anyMatch(other -> other.peerUrls().stream().anyMatch(changed.peerUrls()::contains));
    }

    private boolean isAtLearnerLimit(ApplyRules rules) {
        boolean isAtConfiguredLimit = learnerCount() >= maxLearners;
        boolean hasLearner = learnerCount() >= 1;
        return (isAtConfiguredLimit == hasLearner || rules.has(Feature.CONFIGURABLE_LEARNER_LIMIT))
                ? isAtConfiguredLimit
                : hasLearner;
    }

    private long learnerCount() {
        return current.members().stream().filter(Member::learner).count();
    }

    /// Applies a committed conf change: validates it, then updates the v2 store.
    ///
    /// @throws V2FormatException if its context is malformed; the member must stop
    public MembershipChange apply(ConfChange change) throws V2FormatException {
        return apply(change, clusterRules());
    }

    /// Like [#apply(ConfChange)], by rules that may differ from those of the cluster version.
    public MembershipChange apply(ConfChange change, ApplyRules rules) throws V2FormatException {
        var refusal = validate(change, rules);
        if (refusal != null) {
            return new MembershipChange.Refused(refusal);
        }
        return switch (change.type()) {
            case ADD_NODE, ADD_LEARNER -> {
                var context = context(change);
                yield context.promote() ? promote(change.nodeId()) : add(context.member());
            }
            case REMOVE_NODE -> remove(change.nodeId());
            case UPDATE_NODE -> {
                var requested = context(change).member();
                var updated = requireMember(change.nodeId()).withPeerUrls(requested.peerUrls());
                if (updated.learner() != requested.learner() && rules.has(Feature.UPDATE_REPLACES_LEARNER_MARK)) {
                    updated = updated.withLearner(requested.learner());
                }
                tree.updateRaftAttributes(updated);
                put(updated);
                yield new MembershipChange.Updated(updated, List.of(MemberRows.putMember(updated)));
            }
        };
    }

    /// Applies a committed `ConfChangeV2` (etcd 3.4 and later) atomically: if one change is rejected, none is
    /// applied. Only the shared context can describe an added member, so it can add at most one.
    ///
    /// @return null if a change was rejected
    /// @throws V2FormatException if the context is malformed; the member must stop
    public @Nullable List<MembershipChange> apply(ConfChangeV2 confChange) throws V2FormatException {
        var changes = confChange.changes().stream()
                .filter(single -> single.nodeId() != 0)
                .map(single -> new ConfChange(0, single.type(), single.nodeId(), confChange.context()))
                .toList();
        for (var change : changes) {
            if (validate(change) != null) {
                return null;
            }
        }
        var applied = new ArrayList<MembershipChange>();
        for (var change : changes) {
            applied.add(apply(change));
        }
        return applied;
    }

    private MembershipChange add(Member member) {
        tree.add(member);
        put(member);
        return new MembershipChange.Added(member, List.of(MemberRows.putMember(member)));
    }

    private MembershipChange promote(long id) {
        var promoted = requireMember(id).asVoter();
        tree.updateRaftAttributes(promoted);
        put(promoted);
        return new MembershipChange.Promoted(promoted, List.of(MemberRows.putMember(promoted)));
    }

    private MembershipChange remove(long id) {
        tree.remove(id);
        var removed = new HashSet<>(current.removed());
        removed.add(id);
        current = current.withMembers(membersExcept(id), removed);
        return new MembershipChange.Removed(id, List.of(MemberRows.deleteMember(id), MemberRows.markRemoved(id)));
    }

    private Member requireMember(long id) {
        var member = current.member(id);
        if (member == null) {
            throw new IllegalStateException("unknown member " + MemberId.text(id));
        }
        return member;
    }

    private List<Member> membersExcept(long id) {
        return current.members().stream().filter(member -> member.id() != id).toList();
    }

    private void put(Member member) {
        var members = new ArrayList<>(membersExcept(member.id()));
        members.add(member);
        members.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
        current = current.withMembers(members, current.removed());
    }

    /// Returns whether an `ADD_NODE` change promotes a learner rather than adding a member.
    public static boolean isPromotion(ConfChange change) throws V2FormatException {
        return context(change).promote();
    }

    private static MemberJson.Context context(ConfChange change) throws V2FormatException {
        var context = MemberJson.read(new String(change.context(), StandardCharsets.UTF_8));
        if (context.member().id() != change.nodeId()) {
            throw new V2FormatException("a change of member " + MemberId.text(change.nodeId()) + " describes member "
                    + MemberId.text(context.member().id()));
        }
        return context;
    }

    // Member requests

    /// Applies a v2 request that sets a member's attributes or the cluster version. Returns null for any other
    /// request, which the caller passes to [V2Store#apply].
    ///
    /// @throws V2FormatException if the request is malformed or names a member that never existed; the member must
    ///     stop
    public @Nullable MembershipChange apply(Request request) throws V2FormatException {
        if (!isPlainPut(request)) {
            return null;
        }
        if (request.getPath().equals(MemberTree.VERSION_PATH)) {
            return setVersion(request.getVal());
        }
        var id = publisherOf(request);
        return id.isEmpty()
                ? null
                : publish(
                        id.getAsLong(),
                        MemberJson.read(request.getVal()).member().attributes());
    }

    private MembershipChange publish(long id, Member.Attributes attributes) throws V2FormatException {
        var member = current.member(id);
        if (member == null) {
            if (current.isRemoved(id)) {
                return new MembershipChange.PublishedByRemoved(id);
            }
            throw new V2FormatException("error updating attributes of unknown member " + MemberId.text(id));
        }
        var published = member.withAttributes(attributes);
        tree.setAttributes(published);
        put(published);
        return new MembershipChange.Published(published, List.of(MemberRows.putMember(published)));
    }

    private MembershipChange setVersion(String text) throws V2FormatException {
        var version = MemberRows.readVersion(text);
        var previousVersion = current.version();
        tree.setVersion(version);
        current = current.withVersion(version);
        if (Feature.BACKEND_MEMBERSHIP.in(previousVersion) && !Feature.BACKEND_MEMBERSHIP.in(version)) {
            // Members may have rebuilt their v2 stores at different entries, and v2 requests depend on the store index.
            store.recover(toV2Store(current));
        }
        return new MembershipChange.VersionSet(previousVersion, version, List.of(MemberRows.putVersion(version)));
    }

    /// Returns the ID of the member whose attributes an entry sets, if it does.
    public static OptionalLong publisherOf(EntryPayload payload) {
        return switch (payload) {
            case EntryPayload.V3(var request)
            when request.hasClusterMemberAttrSet() ->
                OptionalLong.of(request.getClusterMemberAttrSet().getMemberID());
            case EntryPayload.V2(var request) when isPlainPut(request) -> publisherOf(request);
            default -> OptionalLong.empty();
        };
    }

    private static OptionalLong publisherOf(Request request) {
        var memberIdText = MemberTree.attributesMemberId(request.getPath());
        return memberIdText == null ? OptionalLong.empty() : MemberId.parse(memberIdText);
    }

    /// Returns whether a v3 request must be passed to [#apply(InternalRaftRequest)].
    public static boolean isMembershipRequest(InternalRaftRequest request) {
        return request.hasClusterVersionSet() || request.hasClusterMemberAttrSet() || request.hasDowngradeInfoSet();
    }

    /// Applies a v3 request that sets a member's attributes, the cluster version or the downgrade info.
    ///
    /// @throws V2FormatException if it names an invalid version or a member that never existed; the member must
    ///     stop
    public MembershipChange apply(InternalRaftRequest request) throws V2FormatException {
        if (request.hasClusterVersionSet()) {
            var setRequest = request.getClusterVersionSet();
            return setRequest.hasPrecondition()
                            && !isPreconditionMet(
                                    setRequest.getPrecondition(), MemberRows.readVersion(setRequest.getVer()))
                    ? new MembershipChange.PreconditionFailed()
                    : setVersion(setRequest.getVer());
        }
        if (request.hasClusterMemberAttrSet()) {
            var setRequest = request.getClusterMemberAttrSet();
            return publish(setRequest.getMemberID(), attributes(setRequest));
        }
        var downgrade = request.getDowngradeInfoSet();
        var target = downgrade.getEnabled() ? MemberRows.readVersion(downgrade.getVer()) : null;
        current = current.withDowngradeTarget(target);
        return new MembershipChange.DowngradeSet(List.of(MemberRows.putDowngrade(target)));
    }

    private boolean isPreconditionMet(VersionPrecondition expected, Version target) {
        return expected.equals(precondition(current))
                && VersionRequirements.unmet(current, store.hasUserKeys(), target)
                        .isEmpty();
    }

    private static VersionPrecondition precondition(Membership expected) {
        return VersionPrecondition.newBuilder()
                .setVer(expected.version() == null ? "" : expected.version().text())
                .addAllMemberIDs(expected.ids())
                .build();
    }

    // Proposals

    /// Returns the v2 request that publishes a member's attributes.
    ///
    /// @param requestId the ID on which the proposer waits
    public static Request publish(long requestId, long memberId, Member.Attributes attributes) {
        return put(requestId, MemberTree.attributesPath(memberId), attributes.json());
    }

    /// Returns the v2 request with which the leader sets the cluster version.
    ///
    /// @param requestId the ID on which the proposer waits
    public static Request setVersion(long requestId, Version version) {
        return put(requestId, MemberTree.VERSION_PATH, version.text());
    }

    /// Returns the v3 request that publishes a member's attributes.
    public static InternalRaftRequest.Builder publishV3(long memberId, Member.Attributes attributes) {
        return InternalRaftRequest.newBuilder()
                .setClusterMemberAttrSet(ClusterMemberAttrSetRequest.newBuilder()
                        .setMemberID(memberId)
                        .setMemberAttributes(Attributes.newBuilder()
                                .setName(attributes.name())
                                .addAllClientUrls(attributes.clientUrls())));
    }

    /// Returns the v3 request with which the leader sets the cluster version.
    public static InternalRaftRequest.Builder setVersionV3(Version version) {
        return InternalRaftRequest.newBuilder()
                .setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer(version.text()));
    }

    /// Adds the v2 form to a request from [#publishV3] or [#setVersionV3], unless all members at the cluster
    /// version read v3 requests. etcd up to 3.6 applies the v2 form of such an entry, and 3.7 ignores it, so the
    /// entry is safe for any mix of releases.
    ///
    /// @param request a request whose header is already set
    public static void addV2Form(InternalRaftRequest.Builder request, @Nullable Version clusterVersion) {
        if (Feature.V3_MEMBERSHIP_ENTRIES.in(clusterVersion)) {
            return;
        }
        long id = request.getHeader().getID();
        if (request.hasClusterMemberAttrSet()) {
            var setRequest = request.getClusterMemberAttrSet();
            request.setV2(publish(id, setRequest.getMemberID(), attributes(setRequest)));
        } else if (request.hasClusterVersionSet()
                && !request.getClusterVersionSet().hasPrecondition()) {
            request.setV2(put(
                    id, MemberTree.VERSION_PATH, request.getClusterVersionSet().getVer()));
        }
    }

    private static Member.Attributes attributes(ClusterMemberAttrSetRequest setRequest) {
        var attributes = setRequest.getMemberAttributes();
        return new Member.Attributes(attributes.getName(), attributes.getClientUrlsList());
    }

    /// Returns a request that sets the cluster version only if the version and the members still match `expected`,
    /// and the [requirements][VersionRequirements] are met. etcd ignores the condition, so the cluster must have no
    /// etcd members.
    public static InternalRaftRequest.Builder setVersionIf(Membership expected, Version version) {
        var request = setVersionV3(version);
        request.getClusterVersionSetBuilder().setPrecondition(precondition(expected));
        return request;
    }

    public static boolean isConditionalVersionSet(EntryPayload payload) {
        return payload instanceof EntryPayload.V3(var request)
                && request.getClusterVersionSet().hasPrecondition();
    }

    /// Returns the request that enables a downgrade, or ends it if `target` is null.
    public static InternalRaftRequest.Builder setDowngrade(@Nullable Version target) {
        var setRequest = DowngradeInfoSetRequest.newBuilder();
        return InternalRaftRequest.newBuilder()
                .setDowngradeInfoSet(
                        target == null
                                ? setRequest
                                : setRequest.setEnabled(true).setVer(target.text()));
    }

    /// Returns the cluster version that a log entry sets unconditionally, or null.
    public static @Nullable Version versionSetBy(EntryPayload payload) {
        return switch (payload) {
            case EntryPayload.V2(var request)
            when isPlainPut(request) && request.getPath().equals(MemberTree.VERSION_PATH) ->
                Version.parse(request.getVal());
            case EntryPayload.V3(var request)
            when request.hasClusterVersionSet() && !isConditionalVersionSet(payload) ->
                Version.parse(request.getClusterVersionSet().getVer());
            default -> null;
        };
    }

    private static boolean isPlainPut(Request request) {
        return request.getMethod().equals("PUT")
                && !request.hasPrevExist()
                && request.getPrevIndex() == 0
                && request.getPrevValue().isEmpty();
    }

    private static Request put(long requestId, String path, String value) {
        return V2Store.request(requestId, "PUT").setPath(path).setVal(value).build();
    }

    /// Returns the conf change that adds a member.
    ///
    /// @param requestId the ID on which the proposer waits
    public static ConfChange add(long requestId, Member member) {
        var type = member.learner() ? ConfChange.Type.ADD_LEARNER : ConfChange.Type.ADD_NODE;
        return new ConfChange(requestId, type, member.id(), member.json().getBytes(StandardCharsets.UTF_8));
    }

    /// Returns the conf change that updates a member's peer URLs.
    ///
    /// @param requestId the ID on which the proposer waits
    public static ConfChange update(long requestId, long memberId, List<String> peerUrls) {
        var context = Member.of(memberId, peerUrls, "").json().getBytes(StandardCharsets.UTF_8);
        return new ConfChange(requestId, ConfChange.Type.UPDATE_NODE, memberId, context);
    }

    /// Like [#update], for a learner. The context includes the learner flag, because older etcd releases would
    /// otherwise clear it.
    public static ConfChange updateLearner(long requestId, long memberId, List<String> peerUrls) {
        var context = new Member(memberId, peerUrls, "", List.of(), true).json().getBytes(StandardCharsets.UTF_8);
        return new ConfChange(requestId, ConfChange.Type.UPDATE_NODE, memberId, context);
    }

    /// Returns the conf change that promotes a learner to a voter.
    ///
    /// @param requestId the ID on which the proposer waits
    public static ConfChange promote(long requestId, long memberId) {
        var context = "{\"id\":" + Long.toUnsignedString(memberId) + ",\"peerURLs\":null,\"isPromote\":true}";
        return new ConfChange(requestId, ConfChange.Type.ADD_NODE, memberId, context.getBytes(StandardCharsets.UTF_8));
    }

    /// Returns the conf change that permanently removes a member.
    ///
    /// @param requestId the ID on which the proposer waits
    public static ConfChange remove(long requestId, long memberId) {
        return new ConfChange(requestId, ConfChange.Type.REMOVE_NODE, memberId, NO_CONTEXT);
    }
}
