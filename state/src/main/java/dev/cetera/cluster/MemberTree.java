package dev.cetera.cluster;

import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Node;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The layout of the membership in the v2 store. Confined to the applier thread.
///
/// ```
/// /0/members/<id>/raftAttributes   {"peerURLs":["http://…"]}
/// /0/members/<id>/attributes       {"name":"m1","clientURLs":["http://…"]}   once published
/// /0/removed_members/<id>          empty
/// /0/version                       3.3.0                                     once decided
/// ```
final class MemberTree {
    static final String VERSION_PATH = V2Store.CLUSTER_PREFIX + "/version";
    private static final String MEMBERS_PATH = V2Store.CLUSTER_PREFIX + "/members";
    private static final String REMOVED_PATH = V2Store.CLUSTER_PREFIX + "/removed_members";
    private static final String RAFT_ATTRIBUTES = "raftAttributes";
    private static final String ATTRIBUTES = "attributes";

    private final V2Store store;

    MemberTree(V2Store store) {
        this.store = store;
    }

    private static String path(long id) {
        return MEMBERS_PATH + "/" + MemberId.text(id);
    }

    static String attributesPath(long id) {
        return path(id) + "/" + ATTRIBUTES;
    }

    /// Returns the ID segment of a member's attributes path, or null for any other path.
    static @Nullable String attributesMemberId(String path) {
        var segments = path.split("/", -1);
        return segments.length == 5 && path.startsWith(MEMBERS_PATH + "/") && segments[4].equals(ATTRIBUTES)
                ? segments[3]
                : null;
    }

    // Writes, which cannot fail because the v2 store was validated

    void add(Member member) {
        requireSuccess(
                store.create(path(member.id()) + "/" + RAFT_ATTRIBUTES, MemberJson.encodeRaftAttributes(member)));
    }

    void remove(long id) {
        requireSuccess(store.delete(path(id)));
        markRemoved(id);
    }

    void markRemoved(long id) {
        requireSuccess(store.create(REMOVED_PATH + "/" + MemberId.text(id), ""));
    }

    void updateRaftAttributes(Member member) {
        requireSuccess(
                store.update(path(member.id()) + "/" + RAFT_ATTRIBUTES, MemberJson.encodeRaftAttributes(member)));
    }

    void setAttributes(Member member) {
        requireSuccess(
                store.set(attributesPath(member.id()), member.attributes().json()));
    }

    void setVersion(Version version) {
        requireSuccess(store.set(VERSION_PATH, version.text()));
    }

    private static void requireSuccess(V2Outcome outcome) {
        if (!(outcome instanceof V2Outcome.Success)) {
            throw new IllegalStateException("the v2 store is inconsistent with the membership: " + outcome);
        }
    }

    // Reads

    Membership load() throws V2FormatException {
        var members = new ArrayList<Member>();
        for (var node : children(MEMBERS_PATH)) {
            members.add(member(node));
        }
        members.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
        Set<Long> removed = new HashSet<>();
        for (var node : children(REMOVED_PATH)) {
            removed.add(id(node));
        }
        return new Membership(members, removed, version());
    }

    private List<V2Node> children(String path) {
        var node = node(path);
        return node == null || node.nodes() == null ? List.of() : node.nodes();
    }

    private @Nullable V2Node node(String path) {
        return store.get(path, V2Store.Depth.TREE, 0) instanceof V2Outcome.Success(var event) ? event.node() : null;
    }

    private @Nullable Version version() throws V2FormatException {
        var node = node(VERSION_PATH);
        if (node == null) {
            return null;
        }
        var version = node.value() == null ? null : Version.parse(node.value());
        if (version == null) {
            throw new V2FormatException("invalid cluster version: " + node.value());
        }
        return version;
    }

    private static Member member(V2Node node) throws V2FormatException {
        var id = id(node);
        MemberJson.@Nullable Context raftAttributes = null;
        var attributes = new Member.Attributes("", List.of());
        for (var child : node.nodes() == null ? List.<V2Node>of() : node.nodes()) {
            var value = child.value() == null ? "" : child.value();
            switch (name(child)) {
                case RAFT_ATTRIBUTES -> raftAttributes = MemberJson.read(value);
                case ATTRIBUTES -> attributes = MemberJson.read(value).member().attributes();
                default ->
                    throw new V2FormatException("nodeToMember should never fail: unknown key \"" + child.key() + "\"");
            }
        }
        if (raftAttributes == null) {
            throw new V2FormatException("nodeToMember should never fail: raftAttributes key doesn't exist");
        }
        var parsed = raftAttributes.member();
        return new Member(id, parsed.peerUrls(), attributes.name(), attributes.clientUrls(), parsed.learner());
    }

    private static long id(V2Node node) throws V2FormatException {
        return MemberId.parse(name(node)).orElseThrow(() -> new V2FormatException("invalid member ID: " + node.key()));
    }

    private static String name(V2Node node) {
        return node.key().substring(node.key().lastIndexOf('/') + 1);
    }
}
