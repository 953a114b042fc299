package dev.cetera.node.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cetera.api.etcdserverpb.AlarmResponse;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateRequest;
import dev.cetera.api.etcdserverpb.MemberUpdateResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.TxnResponse;
import dev.cetera.auth.Bcrypt;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.BlockingExecutor;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.engine.Engine;
import dev.cetera.node.engine.InMemoryCluster;
import dev.cetera.node.engine.SteppedEngine;
import dev.cetera.node.engine.SteppedEngine.Kept;
import dev.cetera.raft.Message.Payload;
import dev.cetera.raft.Message.Propose;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Users and tokens over several members.
class AuthInClusterTest {
    private final List<Throwable> fatal = new ArrayList<>();

    private LocalNode desk(InMemoryCluster.One one) {
        return new LocalNode(one.engine(), new BlockingExecutor(Runnable::run, fatal::add));
    }

    private void ask(InMemoryCluster cluster, InMemoryCluster.One through, InternalRaftRequest.Builder request)
            throws Exception {
        ask(cluster, desk(through), request);
    }

    private void ask(InMemoryCluster cluster, Node node, InternalRaftRequest.Builder request) throws Exception {
        var kept = new Kept<Message>();
        node.account(request, Message.class, kept);
        cluster.settle();
        assertThat(kept.refusals).isEmpty();
        assertThat(kept.values).hasSize(1);
        assertThat(fatal).isEmpty();
    }

    private void addRoot(InMemoryCluster cluster, InMemoryCluster.One through) throws Exception {
        ask(
                cluster,
                through,
                InternalRaftRequest.newBuilder()
                        .setAuthUserAdd(
                                AuthUserAddRequest.newBuilder().setName("root").setPassword("pw")));
        ask(
                cluster,
                through,
                InternalRaftRequest.newBuilder()
                        .setAuthUserGrantRole(AuthUserGrantRoleRequest.newBuilder()
                                .setUser("root")
                                .setRole("root")));
    }

    private void enable(InMemoryCluster cluster) throws Exception {
        addRoot(cluster, cluster.follower());
        ask(
                cluster,
                cluster.follower(),
                InternalRaftRequest.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
    }

    private static List<ByteString> users(InMemoryCluster.One one) throws IOException {
        var rows = new ArrayList<ByteString>();
        one.engine().machine().backend().forEach(Bucket.AUTH_USERS, (_, row) -> rows.add(ByteString.copyFrom(row)));
        return rows;
    }

    private static ByteString rootsHash(InMemoryCluster.One one) {
        return Objects.requireNonNull(one.engine().machine().accounts().now().passwordHash("root"));
    }

    @Test
    void membersOfOursKeepTheSameUsersByteForByte() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.program = "cetera";
            addRoot(cluster, cluster.follower());
            ask(
                    cluster,
                    cluster.leader(),
                    InternalRaftRequest.newBuilder()
                            .setAuthUserChangePassword(AuthUserChangePasswordRequest.newBuilder()
                                    .setName("root")
                                    .setPassword("other")));
            var rows = new HashSet<List<ByteString>>();
            for (var one : cluster.all.values()) {
                rows.add(users(one));
            }
            assertThat(rows).hasSize(1);
            assertThat(new Bcrypt(4, new SecureRandom()).matches(rootsHash(cluster.leader()), "other"))
                    .isTrue();
        }
    }

    @Test
    void withAMemberOfEtcdEachHashesForItself() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            addRoot(cluster, cluster.follower());
            var hashes = new HashSet<ByteString>();
            for (var one : cluster.all.values()) {
                hashes.add(rootsHash(one));
                assertThat(new Bcrypt(4, new SecureRandom()).matches(rootsHash(one), "pw"))
                        .isTrue();
            }
            assertThat(hashes).hasSize(3);
        }
    }

    private static InternalRaftRequest.Builder addUser(String name, String password) {
        return InternalRaftRequest.newBuilder()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(password));
    }

    /// etcd 3.4 members reject a longer password at apply time, so their auth revision would fall behind.
    @Test
    void noMoreOfAPasswordIsProposedThanItsHashDependsOn() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var proposed = new ArrayList<Payload>();
            cluster.weather = messages -> {
                for (var message : messages) {
                    if (message instanceof Propose passedOn) {
                        proposed.addAll(passedOn.payloads());
                    }
                }
                return messages;
            };
            ask(cluster, cluster.follower(), addUser("u", "x".repeat(80)));
            assertThat(proposed).hasSize(1);
            var request = InternalRaftRequest.parseFrom(proposed.getFirst().data());
            assertThat(request.getAuthUserAdd().getPassword()).isEqualTo("x".repeat(72));

            var told = new Kept<Message>();
            desk(cluster.follower()).account(addUser("v", "x".repeat(71) + "\u00fc"), Message.class, told);
            assertThat(told.refusals).containsExactly(Refusal.REQUEST_TOO_LARGE);
        }
    }

    private static InternalRaftRequest.Builder allowNothing() {
        return InternalRaftRequest.newBuilder()
                .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("r")
                        .setPerm(Permission.newBuilder().setRangeEnd(ByteString.copyFromUtf8("\0"))));
    }

    /// etcdctl 3.2 sends one for `role grant-permission r read "" --prefix`. etcd 3.4 members reject it at apply time,
    /// so their auth revision would fall behind.
    @Test
    void aPermissionWithoutKeysIsNotProposedToMembersOfEtcd34() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            ask(
                    cluster,
                    cluster.leader(),
                    InternalRaftRequest.newBuilder()
                            .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("r")));
            ask(cluster, cluster.leader(), allowNothing());

            cluster.release = "3.4.25";
            var node = desk(cluster.leader());
            long before = node.authRevision();
            var told = new Kept<Message>();
            node.account(allowNothing(), Message.class, told);
            cluster.settle();
            assertThat(told.refusals).containsExactly(Refusal.INVALID_AUTH_MANAGEMENT);
            assertThat(node.authRevision()).isEqualTo(before);
        }
    }

    /// etcd members crash when they apply it.
    @Test
    void aNameThatNoFileTakesIsNotProposed() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var name = "n".repeat(32_769);
            var told = new Kept<Message>();
            var node = desk(cluster.leader());
            node.account(
                    InternalRaftRequest.newBuilder()
                            .setAuthUserAdd(AuthUserAddRequest.newBuilder()
                                    .setName(name)
                                    .setPassword("pw")),
                    Message.class,
                    told);
            node.account(
                    InternalRaftRequest.newBuilder()
                            .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)),
                    Message.class,
                    told);
            assertThat(told.refusals).containsExactly(Refusal.REQUEST_TOO_LARGE, Refusal.REQUEST_TOO_LARGE);
        }
    }

    @Test
    void aTokenIsGoodOnEveryMember() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            enable(cluster);
            var given = new Kept<AuthenticateResponse>();
            desk(cluster.follower())
                    .authenticate(
                            AuthenticateRequest.newBuilder()
                                    .setName("root")
                                    .setPassword("pw")
                                    .build(),
                            given);
            cluster.settle();
            var token = given.values.getFirst().getToken();
            for (var one : cluster.all.values()) {
                var known = new Kept<Caller>();
                desk(one).identify(token, known);
                assertThat(known.values).containsExactly(new Caller.User("root"));
                desk(one).identify(token + "1", known);
                cluster.pass(1_200);
                assertThat(known.refusals).containsExactly(Refusal.INVALID_TOKEN);
            }
        }
    }

    @Test
    void aMemberThatLagsDoesNotDenyWhatWasGranted() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            enable(cluster);
            var root = desk(cluster.leader()).as(new Caller.User("root"));
            var user = AuthUserAddRequest.newBuilder().setName("u").setPassword("pw");
            ask(cluster, root, InternalRaftRequest.newBuilder().setAuthUserAdd(user));
            ask(
                    cluster,
                    root,
                    InternalRaftRequest.newBuilder()
                            .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("r")));
            ask(
                    cluster,
                    root,
                    InternalRaftRequest.newBuilder()
                            .setAuthUserGrantRole(AuthUserGrantRoleRequest.newBuilder()
                                    .setUser("u")
                                    .setRole("r")));
            var lagging = cluster.follower();
            lagging.stuck.add(Engine.Stage.APPLY);
            var key = ByteString.copyFromUtf8("key");
            ask(
                    cluster,
                    root,
                    InternalRaftRequest.newBuilder()
                            .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                                    .setName("r")
                                    .setPerm(Permission.newBuilder()
                                            .setPermType(Permission.Type.WRITE)
                                            .setKey(key))));
            var granted = new Kept<PutResponse>();
            var denied = new Kept<PutResponse>();
            var asUser = desk(lagging).as(new Caller.User("u"));
            asUser.put(PutRequest.newBuilder().setKey(key).build(), granted);
            asUser.put(PutRequest.newBuilder().setKey(key).setPrevKv(true).build(), denied);
            cluster.settle();
            assertThat(granted.refusals).isEmpty();
            lagging.stuck.clear();
            cluster.settle();
            assertThat(granted.values).hasSize(1);
            assertThat(denied.refusals).containsExactly(Refusal.PERMISSION_DENIED);
        }
    }

    /// Returns a follower that has not yet applied AuthEnable.
    private InMemoryCluster.One lagging(InMemoryCluster cluster) throws Exception {
        addRoot(cluster, cluster.follower());
        var lagging = cluster.follower();
        lagging.stuck.add(Engine.Stage.APPLY);
        ask(
                cluster,
                cluster.leader(),
                InternalRaftRequest.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
        return lagging;
    }

    /// As in etcd, the permissions for a nested transaction are not checked at apply time.
    @Test
    void aMemberThatLagsDoesNotLetInWhomTheLogWouldNotStop() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var lagging = lagging(cluster);
            var put = RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")));
            var nested =
                    RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(put));
            var told = new Kept<StreamedResponse<TxnResponse>>();
            var nobody = desk(lagging).as(new Caller.Anonymous());
            nobody.txn(TxnRequest.newBuilder().addSuccess(nested).build(), told);
            cluster.settle();
            lagging.stuck.clear();
            cluster.settle();
            assertThat(told.refusals).containsExactly(Refusal.USER_EMPTY);
            assertThat(cluster.leader().get("key")).isNull();
        }
    }

    /// As in etcd, the permissions for compactions and alarms are not checked at apply time.
    @Test
    void aMemberThatLagsLetsNobodyCompactOrRaiseAnAlarm() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.leader().put("key", "value");
            var lagging = lagging(cluster);
            var compacted = new Kept<CompactionResponse>();
            var raised = new Kept<AlarmResponse>();
            var nobody = desk(lagging).as(new Caller.Anonymous());
            nobody.compact(CompactionRequest.newBuilder().setRevision(2).build(), compacted);
            nobody.alarm(
                    AlarmRequest.newBuilder()
                            .setAction(AlarmAction.ACTIVATE)
                            .setAlarm(AlarmType.NOSPACE)
                            .build(),
                    raised);
            cluster.settle();
            lagging.stuck.clear();
            cluster.settle();
            assertThat(compacted.refusals).containsExactly(Refusal.USER_EMPTY);
            assertThat(raised.refusals).containsExactly(Refusal.USER_EMPTY);
        }
    }

    /// As in etcd, a conf change carries no user.
    @Test
    void aMemberThatLagsLetsNobodyChangeTheMembership() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var lagging = lagging(cluster);
            var before = cluster.leader().state().membership().members();
            var updated = new Kept<MemberUpdateResponse>();
            var nobody = desk(lagging).as(new Caller.Anonymous());
            nobody.memberUpdate(
                    MemberUpdateRequest.newBuilder()
                            .setID(lagging.id())
                            .addPeerURLs("http://elsewhere:2380")
                            .build(),
                    updated);
            cluster.settle();
            lagging.stuck.clear();
            cluster.settle();
            assertThat(updated.refusals).containsExactly(Refusal.USER_EMPTY);
            assertThat(cluster.leader().state().membership().members()).isEqualTo(before);
        }
    }

    /// The member revokes expired leases as root.
    @Test
    void leasesEndWhileEverybodyIsAsked() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.leader().engine().proposer().propose(SteppedEngine.grant(7, 5), new Kept<>());
            cluster.settle();
            cluster.leader().engine().proposer().propose(SteppedEngine.put("key", "value", 7), new Kept<>());
            cluster.settle();
            enable(cluster);
            assertThat(cluster.leader().get("key")).isEqualTo("value");
            cluster.pass(7_000);
            for (var one : cluster.all.values()) {
                assertThat(one.get("key")).isNull();
            }
        }
    }

    /// As in etcd 3.4.27 and later, which do not check the auth revision of a user with the root role.
    @Test
    void aLeaseEndsAlthoughAccountsChangeMeanwhile() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            leader.propose(SteppedEngine.grant(7, 500));
            cluster.settle();
            leader.propose(SteppedEngine.put("key", "value", 7));
            cluster.settle();
            enable(cluster);
            leader.propose(addUser("u", "pw"));
            var revoked = leader.propose(InternalRaftRequest.newBuilder()
                    .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));
            cluster.settle();
            assertThat(revoked.values.getFirst()).isInstanceOf(Outcome.Done.class);
            assertThat(leader.get("key")).isNull();
        }
    }
}
