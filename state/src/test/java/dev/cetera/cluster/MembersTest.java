package dev.cetera.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.Request;
import dev.cetera.raft.ConfChange;
import dev.cetera.v2.V2FormatException;
import dev.cetera.v2.V2Outcome;
import dev.cetera.v2.V2Store;
import dev.cetera.version.Version;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MembersTest {
    private static final long ID_A = 0x4322a6e98c4b738bL;
    private static final long ID_B = 0xb502705207e59593L;
    private static final String URL_A = "http://127.0.0.1:31133";
    private static final String URL_B = "http://127.0.0.1:31131";

    private final V2Store store = new V2Store();
    private final Members members = new Members(store);

    private static ConfChange change(ConfChange.Type type, long id, String context) {
        return new ConfChange(1, type, id, context.getBytes(StandardCharsets.UTF_8));
    }

    private void addTwoMembers() throws V2FormatException {
        members.apply(Members.add(1, Member.of(ID_B, List.of(URL_B), "")));
        members.apply(Members.add(2, Member.of(ID_A, List.of(URL_A), "")));
    }

    private String v2Value(String path) {
        return store.get(path, V2Store.Depth.CHILDREN, 0) instanceof V2Outcome.Success(var event)
                ? requireNonNull(event.node().value())
                : "(nothing)";
    }

    private static String format(BucketWrite write) {
        var value = write.value() == null ? "(deleted)" : new String(write.value(), StandardCharsets.UTF_8);
        return write.table() + " " + new String(write.key(), StandardCharsets.UTF_8) + " " + value;
    }

    private void assertRejected(ConfChange change, MembershipRefusal reason) throws V2FormatException {
        var indexBefore = store.index();
        assertThat(members.validate(change)).isEqualTo(reason);
        assertThat(members.apply(change)).isEqualTo(new MembershipChange.Refused(reason));
        assertThat(store.index()).isEqualTo(indexBefore);
    }

    @Test
    void addedMemberIsWrittenToV2StoreAndBucket() throws V2FormatException {
        var change = (MembershipChange.Added) members.apply(Members.add(1, Member.of(ID_B, List.of(URL_B), "m1")));
        assertThat(change.writes().stream().map(MembersTest::format))
                .containsExactly("MEMBERS b502705207e59593 {\"id\":13043110968440493459,\"peerURLs\":[\"" + URL_B
                        + "\"],\"name\":\"m1\"}");
        members.apply(Members.add(2, Member.of(ID_A, List.of(URL_A), "")));
        assertThat(members.current().ids()).containsExactly(ID_A, ID_B);
        assertThat(v2Value("/0/members/b502705207e59593/raftAttributes"))
                .isEqualTo("{\"peerURLs\":[\"" + URL_B + "\"]}");
        assertThat(v2Value("/0/members/b502705207e59593/attributes")).isEqualTo("(nothing)");
        assertThat(store.index()).isEqualTo(2);
    }

    @Test
    void removedMemberIdCannotBeReused() throws V2FormatException {
        addTwoMembers();
        var change = (MembershipChange.Removed) members.apply(Members.remove(3, ID_A));
        assertThat(change.writes().stream().map(MembersTest::format))
                .containsExactly("MEMBERS 4322a6e98c4b738b (deleted)", "MEMBERS_REMOVED 4322a6e98c4b738b removed");
        assertThat(store.index()).isEqualTo(4);
        assertThat(v2Value("/0/removed_members/4322a6e98c4b738b")).isEmpty();
        assertRejected(Members.add(4, Member.of(ID_A, List.of("http://x:1"), "")), MembershipRefusal.ID_REMOVED);
        assertRejected(Members.remove(5, ID_A), MembershipRefusal.ID_REMOVED);
        assertRejected(Members.update(6, ID_A, List.of(URL_A)), MembershipRefusal.ID_REMOVED);
    }

    @Test
    void invalidConfChangesAreRejectedWithReason() throws V2FormatException {
        addTwoMembers();
        assertRejected(Members.add(3, Member.of(ID_A, List.of("http://x:1"), "")), MembershipRefusal.ID_EXISTS);
        assertRejected(
                Members.add(4, Member.of(9, List.of("http://x:1", URL_B), "")), MembershipRefusal.PEER_URL_EXISTS);
        assertRejected(Members.update(5, ID_A, List.of(URL_B)), MembershipRefusal.PEER_URL_EXISTS);
        assertRejected(Members.update(6, 9, List.of("http://x:1")), MembershipRefusal.ID_NOT_FOUND);
        assertRejected(Members.remove(7, 9), MembershipRefusal.ID_NOT_FOUND);
        assertRejected(
                change(
                        ConfChange.Type.ADD_NODE,
                        ID_A,
                        "{\"id\":4837612471760679819,\"peerURLs\":null,\"isPromote\":true}"),
                MembershipRefusal.NOT_A_LEARNER);
        assertThat(members.apply(Members.update(8, ID_A, List.of(URL_A, "http://x:1"))))
                .isInstanceOf(MembershipChange.Updated.class);
        assertThat(v2Value("/0/members/4322a6e98c4b738b/raftAttributes"))
                .isEqualTo("{\"peerURLs\":[\"" + URL_A + "\",\"http://x:1\"]}");
    }

    @Test
    void onlyOneLearnerIsAddedAndCanBePromoted() throws V2FormatException {
        addTwoMembers();
        var learner = new Member(7, List.of("http://127.0.0.1:31405"), "", List.of(), true);
        assertThat(new String(Members.add(1, learner).context(), StandardCharsets.UTF_8))
                .isEqualTo("{\"id\":7,\"peerURLs\":[\"http://127.0.0.1:31405\"],\"isLearner\":true}");
        assertThat(members.apply(Members.add(1, learner))).isInstanceOf(MembershipChange.Added.class);
        assertRejected(
                Members.add(2, new Member(8, List.of("http://y:1"), "", List.of(), true)),
                MembershipRefusal.TOO_MANY_LEARNERS);
        var promotion = change(ConfChange.Type.ADD_NODE, 7, "{\"id\":7,\"peerURLs\":null,\"isPromote\":true}");
        assertThat(members.apply(promotion)).isInstanceOf(MembershipChange.Promoted.class);
        assertThat(v2Value("/0/members/7/raftAttributes")).isEqualTo("{\"peerURLs\":[\"http://127.0.0.1:31405\"]}");
    }

    @Test
    void malformedOrMismatchedConfChangeContextThrows() {
        for (var context : List.of("", "x", "[]", "{\"id\":5}", "{\"id\":9,\"peerURLs\":3}", "{\"id\":9} {}")) {
            assertThatThrownBy(() -> members.apply(change(ConfChange.Type.ADD_NODE, 9, context)))
                    .as(context)
                    .isInstanceOf(V2FormatException.class);
        }
        assertThat(store.index()).isZero();
    }

    @Test
    void publishSetsMemberAttributes() throws V2FormatException {
        addTwoMembers();
        var attributes = new Member.Attributes("m2", List.of("http://127.0.0.1:32011"));
        var request = Members.publish(5, ID_A, attributes);
        assertThat(request.getPath()).isEqualTo("/0/members/4322a6e98c4b738b/attributes");
        assertThat(request.getVal()).isEqualTo("{\"name\":\"m2\",\"clientURLs\":[\"http://127.0.0.1:32011\"]}");
        var change = requireNonNull(members.apply(request));
        assertThat(change).isInstanceOfSatisfying(MembershipChange.Published.class, published -> {
            assertThat(published.member().isStarted()).isTrue();
            assertThat(format(published.writes().getFirst()))
                    .isEqualTo("MEMBERS 4322a6e98c4b738b {\"id\":4837612471760679819,\"peerURLs\":[\"" + URL_A
                            + "\"],\"name\":\"m2\",\"clientURLs\":[\"http://127.0.0.1:32011\"]}");
        });
        assertThat(requireNonNull(members.current().member(ID_A)).name()).isEqualTo("m2");

        members.apply(Members.remove(3, ID_A));
        assertThat(members.apply(request)).isEqualTo(new MembershipChange.PublishedByRemoved(ID_A));
        assertThatThrownBy(() -> members.apply(Members.publish(6, 0xabcL, attributes)))
                .hasMessage("error updating attributes of unknown member abc");
        var garbage = request.toBuilder().setVal("x").build();
        assertThatThrownBy(() -> members.apply(garbage)).isInstanceOf(V2FormatException.class);
    }

    @Test
    void publishRequestEncodingMatchesGo() {
        var bytes = Members.publish(
                        0x21cda2054c3ba501L,
                        0xa658211b07521cdL,
                        new Member.Attributes("m2", List.of("http://127.0.0.1:32011")))
                .toByteArray();
        // All fields but the two that may be absent.
        assertThat(bytes)
                .hasSize(132)
                .endsWith(
                        0x28, 0, 0x32, 0, 0x38, 0, 0x48, 0, 0x50, 0, 0x58, 0, 0x60, 0, 0x68, 0, 0x70, 0, 0x78, 0, 0x80,
                        1, 0);
    }

    @Test
    void v2RequestSetsClusterVersion() throws V2FormatException {
        var version = new Version(3, 3, 0);
        var change = requireNonNull(members.apply(Members.setVersion(1, version)));
        assertThat(change).isInstanceOfSatisfying(MembershipChange.VersionSet.class, versionSet -> {
            assertThat(versionSet.previous()).isNull();
            assertThat(format(versionSet.writes().getFirst())).isEqualTo("CLUSTER clusterVersion 3.3.0");
        });
        assertThat(members.current().version()).isEqualTo(version);
        assertThat(v2Value("/0/version")).isEqualTo("3.3.0");
        var garbage = Members.setVersion(2, version).toBuilder().setVal("3.3").build();
        assertThatThrownBy(() -> members.apply(garbage)).isInstanceOf(V2FormatException.class);
    }

    @Test
    void nonMembershipV2RequestsAreLeftToV2Store() throws V2FormatException {
        addTwoMembers();
        var publish = Members.publish(5, ID_A, new Member.Attributes("m2", List.of()));
        for (var request : List.of(
                Request.newBuilder().setMethod("PUT").setPath("/1/k").build(),
                publish.toBuilder().setMethod("DELETE").build(),
                publish.toBuilder().setPrevExist(true).build(),
                publish.toBuilder().setPrevIndex(1).build(),
                publish.toBuilder().setPrevValue("x").build(),
                publish.toBuilder().setPath("/1" + publish.getPath()).build(),
                publish.toBuilder().setPath("/0/members/xyz/attributes").build(),
                Request.newBuilder().setMethod("SYNC").build())) {
            assertThat(members.apply(request)).as(request.getPath()).isNull();
        }
    }

    @Test
    void loadsMembersFromEtcdSnapshot() throws IOException {
        try (var in = V2Store.class.getResourceAsStream("v2data-removed-member-3.3.json")) {
            store.recover(requireNonNull(in).readAllBytes());
        }
        members.load();
        var membership = members.current();
        assertThat(membership.members())
                .containsExactly(new Member(
                        0x42061ccd36c94ccfL,
                        List.of("http://127.0.0.1:31041"),
                        "m1",
                        List.of("http://127.0.0.1:31040"),
                        false));
        assertThat(membership.isRemoved(0x72e5fa39c23d252L)).isTrue();
        assertThat(membership.version()).isEqualTo(new Version(3, 3, 0));
    }

    @Test
    void membershipSurvivesV2StoreSaveAndLoad() throws V2FormatException {
        addTwoMembers();
        members.apply(Members.publish(5, ID_A, new Member.Attributes("<m>", List.of("http://c:1"))));
        members.apply(Members.setVersion(6, new Version(3, 2, 0)));
        members.apply(Members.add(7, new Member(7, List.of("http://l:1"), "", List.of(), true)));
        members.apply(Members.remove(8, ID_B));
        var copy = new V2Store();
        copy.recover(store.save());
        var loaded = new Members(copy);
        loaded.load();
        assertThat(loaded.current()).isEqualTo(members.current());
    }

    @Test
    void loadRejectsMalformedMemberNodes() {
        store.set("/0/members/abc/other", "x");
        assertThatThrownBy(members::load)
                .hasMessage("nodeToMember should never fail: unknown key \"/0/members/abc/other\"");
        store.delete("/0/members/abc");
        store.set("/0/members/abc/attributes", "{}");
        assertThatThrownBy(members::load)
                .hasMessage("nodeToMember should never fail: raftAttributes key doesn't exist");
    }

    @Test
    void bootstrappedV2StoreMatchesEtcd() throws Exception {
        var resolved = InitialCluster.parse("n1=" + URL_B + ",n2=" + URL_A).bootstrap("tk");
        for (var change : resolved.confChanges()) {
            members.apply(change);
        }
        try (var in = V2Store.class.getResourceAsStream("restored-2-members-3.3.json")) {
            assertThat(new String(store.save(), StandardCharsets.UTF_8))
                    .isEqualTo(new String(requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8));
        }
    }
}
