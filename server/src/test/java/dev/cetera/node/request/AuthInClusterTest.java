package dev.cetera.node.request;

import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.changePasswordRequest;
import static dev.cetera.rpc.GrpcRequests.grantPermissionRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static java.util.Objects.requireNonNull;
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
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.CompactionResponse;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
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
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.raft.Message.Payload;
import dev.cetera.raft.Message.Propose;
import dev.cetera.schema.Bucket;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Users and tokens over several members.
class AuthInClusterTest {
    private final List<Throwable> fatalErrors = new ArrayList<>();

    private LocalNode nodeOf(InMemoryCluster.TestMember member) {
        return new LocalNode(member.engine(), new BlockingExecutor(Runnable::run, fatalErrors::add));
    }

    private void authRequest(
            InMemoryCluster cluster, InMemoryCluster.TestMember via, InternalRaftRequest.Builder request)
            throws Exception {
        authRequest(cluster, nodeOf(via), request);
    }

    private void authRequest(InMemoryCluster cluster, Node node, InternalRaftRequest.Builder request) throws Exception {
        var callback = new RecordingCallback<Message>();
        node.authRequest(request, Message.class, callback);
        cluster.runUntilIdle();
        assertThat(callback.refusals).isEmpty();
        assertThat(callback.values).hasSize(1);
        assertThat(fatalErrors).isEmpty();
    }

    private void addRoot(InMemoryCluster cluster, InMemoryCluster.TestMember via) throws Exception {
        authRequest(cluster, via, InternalRaftRequest.newBuilder().setAuthUserAdd(userAddRequest("root", "pw")));
        authRequest(
                cluster, via, InternalRaftRequest.newBuilder().setAuthUserGrantRole(grantRoleRequest("root", "root")));
    }

    private void enableAuth(InMemoryCluster cluster) throws Exception {
        addRoot(cluster, cluster.follower());
        authRequest(
                cluster,
                cluster.follower(),
                InternalRaftRequest.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
    }

    private static List<ByteString> userRows(InMemoryCluster.TestMember member) throws IOException {
        var rows = new ArrayList<ByteString>();
        member.engine().machine().backend().forEach(Bucket.AUTH_USERS, (_, row) -> rows.add(ByteString.copyFrom(row)));
        return rows;
    }

    private static ByteString rootPasswordHash(InMemoryCluster.TestMember member) {
        return requireNonNull(member.engine().machine().authStore().current().passwordHash("root"));
    }

    @Test
    void renewalWithATokenDoesNotWaitForTheApplier() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.leader().propose(SteppedEngine.grant(7, 5));
            cluster.leader().propose(SteppedEngine.put("lock", "held", 7));
            enableAuth(cluster);
            var login = new RecordingCallback<AuthenticateResponse>();
            nodeOf(cluster.leader())
                    .authenticate(
                            AuthenticateRequest.newBuilder()
                                    .setName("root")
                                    .setPassword("pw")
                                    .build(),
                            login);
            cluster.runUntilIdle();
            cluster.members.values().forEach(member -> member.stalledStages.add(Engine.Stage.APPLY));
            cluster.leader().put("key", "value");
            cluster.runUntilIdle();

            for (var member : cluster.members.values()) {
                var caller = new RecordingCallback<Caller>();
                nodeOf(member).resolveToken(login.values.getFirst().getToken(), caller);
                var renewal = new RecordingCallback<LeaseKeepAliveResponse>();
                nodeOf(member).asCaller(caller.values.getFirst()).leaseRenew(7, renewal);
                cluster.runUntilIdle();
                assertThat(renewal.values)
                        .extracting(LeaseKeepAliveResponse::getTTL)
                        .containsExactly(5L);
            }
        }
    }

    @Test
    void ceteraMembersStoreIdenticalPasswordHashes() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.program = "cetera";
            addRoot(cluster, cluster.follower());
            authRequest(
                    cluster,
                    cluster.leader(),
                    InternalRaftRequest.newBuilder().setAuthUserChangePassword(changePasswordRequest("root", "other")));
            var rows = new HashSet<List<ByteString>>();
            for (var member : cluster.members.values()) {
                rows.add(userRows(member));
            }
            assertThat(rows).hasSize(1);
            assertThat(new Bcrypt(4, new SecureRandom()).matches(rootPasswordHash(cluster.leader()), "other"))
                    .isTrue();
        }
    }

    @Test
    void withEtcd33PeersEachMemberHashesThePassword() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            addRoot(cluster, cluster.follower());
            var hashes = new HashSet<ByteString>();
            for (var member : cluster.members.values()) {
                hashes.add(rootPasswordHash(member));
                assertThat(new Bcrypt(4, new SecureRandom()).matches(rootPasswordHash(member), "pw"))
                        .isTrue();
            }
            assertThat(hashes).hasSize(3);
        }
    }

    private static InternalRaftRequest.Builder addUser(String name, String password) {
        return InternalRaftRequest.newBuilder().setAuthUserAdd(userAddRequest(name, password));
    }

    /// etcd 3.4 members reject a longer password at apply time, so their auth revision would fall behind.
    @Test
    void proposedPasswordIsTruncatedTo72Bytes() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var proposed = new ArrayList<Payload>();
            cluster.messageFilter = messages -> {
                for (var message : messages) {
                    if (message instanceof Propose forwarded) {
                        proposed.addAll(forwarded.payloads());
                    }
                }
                return messages;
            };
            authRequest(cluster, cluster.follower(), addUser("u", "x".repeat(80)));
            assertThat(proposed).hasSize(1);
            var request = InternalRaftRequest.parseFrom(proposed.getFirst().data());
            assertThat(request.getAuthUserAdd().getPassword()).isEqualTo("x".repeat(72));

            var result = new RecordingCallback<Message>();
            nodeOf(cluster.follower()).authRequest(addUser("v", "x".repeat(71) + "\u00fc"), Message.class, result);
            assertThat(result.refusals).containsExactly(Refusal.REQUEST_TOO_LARGE);
        }
    }

    private static InternalRaftRequest.Builder grantEmptyPermission() {
        return InternalRaftRequest.newBuilder()
                .setAuthRoleGrantPermission(grantPermissionRequest(
                        "r", Permission.newBuilder().setRangeEnd(ByteString.copyFromUtf8("\0"))));
    }

    /// etcdctl 3.2 sends one for `role grant-permission r read "" --prefix`. etcd 3.4 members reject it at apply time,
    /// so their auth revision would fall behind.
    @Test
    void aPermissionWithoutKeysIsNotProposedToMembersOfEtcd34() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            authRequest(
                    cluster,
                    cluster.leader(),
                    InternalRaftRequest.newBuilder()
                            .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("r")));
            authRequest(cluster, cluster.leader(), grantEmptyPermission());

            cluster.release = "3.4.25";
            var node = nodeOf(cluster.leader());
            long authRevision = node.authRevision();
            var result = new RecordingCallback<Message>();
            node.authRequest(grantEmptyPermission(), Message.class, result);
            cluster.runUntilIdle();
            assertThat(result.refusals).containsExactly(Refusal.INVALID_AUTH_MANAGEMENT);
            assertThat(node.authRevision()).isEqualTo(authRevision);
        }
    }

    /// etcd members crash when they apply it.
    @Test
    void userOrRoleNameAboveBoltKeyLimitIsRejected() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var name = "n".repeat(32_769);
            var result = new RecordingCallback<Message>();
            var node = nodeOf(cluster.leader());
            node.authRequest(
                    InternalRaftRequest.newBuilder().setAuthUserAdd(userAddRequest(name, "pw")), Message.class, result);
            node.authRequest(
                    InternalRaftRequest.newBuilder()
                            .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)),
                    Message.class,
                    result);
            assertThat(result.refusals).containsExactly(Refusal.REQUEST_TOO_LARGE, Refusal.REQUEST_TOO_LARGE);
        }
    }

    @Test
    void tokenIsValidOnEveryMember() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            enableAuth(cluster);
            var login = new RecordingCallback<AuthenticateResponse>();
            nodeOf(cluster.follower()).authenticate(authenticateRequest("root", "pw"), login);
            cluster.runUntilIdle();
            var token = login.values.getFirst().getToken();
            for (var member : cluster.members.values()) {
                var resolved = new RecordingCallback<Caller>();
                nodeOf(member).resolveToken(token, resolved);
                assertThat(resolved.values).containsExactly(new Caller.User("root"));
                nodeOf(member).resolveToken(token + "1", resolved);
                cluster.advanceTime(1_200);
                assertThat(resolved.refusals).containsExactly(Refusal.INVALID_TOKEN);
            }
        }
    }

    @Test
    void laggingMemberHonorsNewlyGrantedPermission() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            enableAuth(cluster);
            var root = nodeOf(cluster.leader()).asCaller(new Caller.User("root"));
            var user = AuthUserAddRequest.newBuilder().setName("u").setPassword("pw");
            authRequest(cluster, root, InternalRaftRequest.newBuilder().setAuthUserAdd(user));
            authRequest(
                    cluster,
                    root,
                    InternalRaftRequest.newBuilder()
                            .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("r")));
            authRequest(
                    cluster, root, InternalRaftRequest.newBuilder().setAuthUserGrantRole(grantRoleRequest("u", "r")));
            var lagging = cluster.follower();
            lagging.stalledStages.add(Engine.Stage.APPLY);
            var key = ByteString.copyFromUtf8("key");
            authRequest(
                    cluster,
                    root,
                    InternalRaftRequest.newBuilder()
                            .setAuthRoleGrantPermission(grantPermissionRequest(
                                    "r",
                                    Permission.newBuilder()
                                            .setPermType(Permission.Type.WRITE)
                                            .setKey(key))));
            var granted = new RecordingCallback<PutResponse>();
            var denied = new RecordingCallback<PutResponse>();
            var asUser = nodeOf(lagging).asCaller(new Caller.User("u"));
            asUser.put(PutRequest.newBuilder().setKey(key).build(), granted);
            asUser.put(PutRequest.newBuilder().setKey(key).setPrevKv(true).build(), denied);
            cluster.runUntilIdle();
            assertThat(granted.refusals).isEmpty();
            lagging.stalledStages.clear();
            cluster.runUntilIdle();
            assertThat(granted.values).hasSize(1);
            assertThat(denied.refusals).containsExactly(Refusal.PERMISSION_DENIED);
        }
    }

    /// Returns a follower that has not yet applied AuthEnable.
    private InMemoryCluster.TestMember followerUnawareOfAuthEnable(InMemoryCluster cluster) throws Exception {
        addRoot(cluster, cluster.follower());
        var lagging = cluster.follower();
        lagging.stalledStages.add(Engine.Stage.APPLY);
        authRequest(
                cluster,
                cluster.leader(),
                InternalRaftRequest.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
        return lagging;
    }

    /// As in etcd, the permissions for a nested transaction are not checked at apply time.
    @Test
    void laggingMemberRejectsAnonymousNestedTxnAfterAuthEnable() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var lagging = followerUnawareOfAuthEnable(cluster);
            var put = RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")));
            var nested =
                    RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(put));
            var result = new RecordingCallback<StreamedResponse<TxnResponse>>();
            var anonymous = nodeOf(lagging).asCaller(new Caller.Anonymous());
            anonymous.txn(TxnRequest.newBuilder().addSuccess(nested).build(), result);
            cluster.runUntilIdle();
            lagging.stalledStages.clear();
            cluster.runUntilIdle();
            assertThat(result.refusals).containsExactly(Refusal.USER_EMPTY);
            assertThat(cluster.leader().get("key")).isNull();
        }
    }

    /// As in etcd, the permissions for compactions and alarms are not checked at apply time.
    @Test
    void laggingMemberRejectsAnonymousCompactAndAlarmAfterAuthEnable() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.leader().put("key", "value");
            var lagging = followerUnawareOfAuthEnable(cluster);
            var compaction = new RecordingCallback<CompactionResponse>();
            var alarmResult = new RecordingCallback<AlarmResponse>();
            var anonymous = nodeOf(lagging).asCaller(new Caller.Anonymous());
            anonymous.compact(CompactionRequest.newBuilder().setRevision(2).build(), compaction);
            anonymous.alarm(
                    AlarmRequest.newBuilder()
                            .setAction(AlarmAction.ACTIVATE)
                            .setAlarm(AlarmType.NOSPACE)
                            .build(),
                    alarmResult);
            cluster.runUntilIdle();
            lagging.stalledStages.clear();
            cluster.runUntilIdle();
            assertThat(compaction.refusals).containsExactly(Refusal.USER_EMPTY);
            assertThat(alarmResult.refusals).containsExactly(Refusal.USER_EMPTY);
        }
    }

    /// As in etcd, a conf change carries no user.
    @Test
    void laggingMemberRejectsAnonymousMemberUpdateAfterAuthEnable() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var lagging = followerUnawareOfAuthEnable(cluster);
            var membersBefore = cluster.leader().state().membership().members();
            var updateResult = new RecordingCallback<MemberUpdateResponse>();
            var anonymous = nodeOf(lagging).asCaller(new Caller.Anonymous());
            anonymous.memberUpdate(
                    MemberUpdateRequest.newBuilder()
                            .setID(lagging.id())
                            .addPeerURLs("http://elsewhere:2380")
                            .build(),
                    updateResult);
            cluster.runUntilIdle();
            lagging.stalledStages.clear();
            cluster.runUntilIdle();
            assertThat(updateResult.refusals).containsExactly(Refusal.USER_EMPTY);
            assertThat(cluster.leader().state().membership().members()).isEqualTo(membersBefore);
        }
    }

    /// The member revokes expired leases as root.
    @Test
    void leasesExpireWhileAuthIsEnabled() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            cluster.leader().engine().proposer().propose(SteppedEngine.grant(7, 5), new RecordingCallback<>());
            cluster.runUntilIdle();
            cluster.leader()
                    .engine()
                    .proposer()
                    .propose(SteppedEngine.put("key", "value", 7), new RecordingCallback<>());
            cluster.runUntilIdle();
            enableAuth(cluster);
            assertThat(cluster.leader().get("key")).isEqualTo("value");
            cluster.advanceTime(7_000);
            for (var member : cluster.members.values()) {
                assertThat(member.get("key")).isNull();
            }
        }
    }

    /// As in etcd 3.4.27 and later, which do not check the auth revision of a user with the root role.
    @Test
    void internalLeaseRevokeSucceedsDespiteAuthRevisionChange() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            var leader = cluster.leader();
            leader.propose(SteppedEngine.grant(7, 500));
            cluster.runUntilIdle();
            leader.propose(SteppedEngine.put("key", "value", 7));
            cluster.runUntilIdle();
            enableAuth(cluster);
            leader.propose(addUser("u", "pw"));
            var revocation = leader.propose(InternalRaftRequest.newBuilder()
                    .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));
            cluster.runUntilIdle();
            assertThat(revocation.values.getFirst()).isInstanceOf(Outcome.Success.class);
            assertThat(leader.get("key")).isNull();
        }
    }

    @Test
    void aMemberThatIsCutOffDoesNotCallANewTokenInvalid() throws Exception {
        try (var cluster = InMemoryCluster.started("a", "b", "c")) {
            enableAuth(cluster);
            var follower = cluster.follower();
            cluster.partition(follower);
            var login = new RecordingCallback<AuthenticateResponse>();
            nodeOf(cluster.leader()).authenticate(authenticateRequest("root", "pw"), login);
            cluster.runUntilIdle();
            var resolved = new RecordingCallback<Caller>();
            nodeOf(follower).resolveToken(login.values.getFirst().getToken(), resolved);
            cluster.advanceTime(9_000);
            assertThat(resolved.refusals).containsExactly(Refusal.TIMED_OUT);
        }
    }
}
