package dev.cetera.node.request;

import static dev.cetera.node.request.AuthFixture.anonymous;
import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.changePasswordRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.timeToLiveWithKeysRequest;
import static dev.cetera.rpc.GrpcRequests.watchRequest;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AlarmRequest;
import dev.cetera.api.etcdserverpb.AlarmType;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddResponse;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.DeleteRangeRequest;
import dev.cetera.api.etcdserverpb.InternalAuthenticateRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RequestOp;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.apply.ApplyResult;
import dev.cetera.disk.FakeDisk;
import dev.cetera.logs.LogLines;
import dev.cetera.mvcc.Outcome;
import dev.cetera.node.Caller;
import dev.cetera.node.apply.SlowRequestLogger;
import dev.cetera.node.engine.SteppedEngine.RecordingCallback;
import dev.cetera.raft.Entry;
import dev.cetera.raft.EntryType;
import dev.cetera.token.SimpleTokenProvider;
import dev.cetera.token.TokenProvider;
import io.grpc.Metadata;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Known flaws of etcd's access control, by advisory or by their later fix.
class AuthAdvisoriesTest {
    private static final String DENIED = Refusal.PERMISSION_DENIED.text();
    private static final String USER_EMPTY = Refusal.USER_EMPTY.text();

    private AuthFixture fixture;

    @BeforeEach
    void open() throws Exception {
        fixture = new AuthFixture();
        fixture.addUser("u", Permission.Type.READWRITE, "k", "l");
        fixture.addUser("writer", Permission.Type.WRITE, "k", "l");
        put("k1", 0);
        put("secret", 0);
        fixture.enableAuth();
    }

    @AfterEach
    void close() throws Exception {
        fixture.close();
    }

    private void put(String key, long lease) throws Exception {
        var headers = fixture.node.isAuthEnabled() ? fixture.headersFor("root") : anonymous();
        assertThat(callForError("KV/Put", putRequest(key).setLease(lease).build(), headers))
                .isEmpty();
    }

    private static PutRequest.Builder putRequest(String key) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes("value of " + key));
    }

    private static RangeRequest.Builder range(String key, String end) {
        return RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
    }

    private String callForError(String method, MessageLite request, Metadata headers) throws Exception {
        return fixture.call(method, request, headers).errorText();
    }

    private static TxnRequest nested(RequestOp.Builder op, int depth) {
        var txn = TxnRequest.newBuilder().addSuccess(op);
        for (int i = 0; i < depth; i++) {
            txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(txn));
        }
        return txn.build();
    }

    /// GHSA-rfx7-8w68-q57q.
    @Test
    void cve2026_33343NestedTxnDoesNotBypassPermissions() throws Exception {
        for (int depth = 1; depth < 20; depth++) {
            for (var op : new RequestOp.Builder[] {
                RequestOp.newBuilder().setRequestRange(range("secret", "")),
                RequestOp.newBuilder().setRequestPut(putRequest("secret")),
                RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("secret")))
            }) {
                assertThat(callForError("KV/Txn", nested(op, depth), fixture.headersFor("u")))
                        .isEqualTo(DENIED);
                assertThat(callForError("KV/Txn", nested(op, depth), anonymous()))
                        .isEqualTo(USER_EMPTY);
            }
        }
    }

    /// GHSA-q8m4-xhhv-38mg.
    @Test
    void cve2026_33413AlarmCompactAndLeaseGrantNeedAuthentication() throws Exception {
        var alarm = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.NOSPACE)
                .build();
        assertThat(callForError("Maintenance/Alarm", alarm, anonymous())).isEqualTo(USER_EMPTY);
        assertThat(callForError("Maintenance/Alarm", alarm, fixture.headersFor("u")))
                .isEqualTo(DENIED);
        assertThat(fixture.node.alarms()).isEmpty();
        var compact = CompactionRequest.newBuilder().setRevision(2).build();
        assertThat(callForError("KV/Compact", compact, anonymous())).isEqualTo(USER_EMPTY);
        assertThat(callForError("KV/Compact", compact, fixture.headersFor("u"))).isEqualTo(DENIED);
        var grant = LeaseGrantRequest.newBuilder().setTTL(10).build();
        assertThat(callForError("Lease/LeaseGrant", grant, anonymous())).isEqualTo(USER_EMPTY);
    }

    /// GHSA-xg4h-6gfc-h4m8: the permission for one key also allowed watching all keys after it.
    @Test
    void ghsa_xg4h_6gfc_h4m8OpenEndedWatchNeedsPermissionForWholeRange() throws Exception {
        fixture.addUser("one", Permission.Type.READ, "k1", "");
        assertThat(watchCancelReason("one", "k1", "\0")).contains("PermissionDenied");
        assertThat(watchCancelReason("one", "k1", "")).isEmpty();
    }

    private String watchCancelReason(String user, String key, String end) throws Exception {
        var call = fixture.open("Watch/Watch", fixture.headersFor(user));
        call.send(watchCreateRequest(key, end));
        return WatchResponse.parseFrom(call.result().messages().getFirst()).getCancelReason();
    }

    private static WatchRequest watchCreateRequest(String key, String end) {
        return watchRequest(WatchCreateRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)));
    }

    /// GHSA of June 2023: the keys of a lease were returned to any caller.
    @Test
    void cve2023_32082LeaseTimeToLiveKeysNeedReadPermission() throws Exception {
        assertThat(callForError(
                        "Lease/LeaseGrant",
                        LeaseGrantRequest.newBuilder().setID(5).setTTL(100).build(),
                        fixture.headersFor("u")))
                .isEmpty();
        put("secret", 5);
        var request = timeToLiveWithKeysRequest(5);
        assertThat(callForError("Lease/LeaseTimeToLive", request, fixture.headersFor("u")))
                .isEqualTo(DENIED);
        assertThat(callForError("Lease/LeaseTimeToLive", request, anonymous())).isEqualTo(USER_EMPTY);
        var rootResult = fixture.call("Lease/LeaseTimeToLive", request, fixture.headersFor("root"));
        assertThat(LeaseTimeToLiveResponse.parseFrom(rootResult.messages().getFirst())
                        .getKeysList())
                .containsExactly(bytes("secret"));
    }

    @Test
    void loginOfUnknownUserCostsOneBcryptHash() throws Exception {
        fixture.hasher.hashCount = 0;
        fixture.hasher.checkCount = 0;
        var login = AuthenticateRequest.newBuilder().setName("unknown").build();

        assertThat(callForError("Auth/Authenticate", login, anonymous())).isEqualTo(Refusal.AUTH_FAILED.text());

        assertThat(fixture.hasher.hashCount).isOne();
        assertThat(fixture.hasher.checkCount).isZero();
    }

    /// As in etcd after this advisory, there is no minimum password length. Even the shortest password matches only
    /// itself.
    @Test
    void cve2020_15115ShortPasswordMatchesOnlyExactly() throws Exception {
        var add = AuthUserAddRequest.newBuilder().setName("short").setPassword("x");
        assertThat(callForError("Auth/UserAdd", add.build(), fixture.headersFor("root")))
                .isEmpty();
        var login = AuthenticateRequest.newBuilder().setName("short");
        assertThat(callForError("Auth/Authenticate", login.setPassword("x").build(), anonymous()))
                .isEmpty();
        try (var log = new LogLines("etcdserver")) {
            for (var guess : new String[] {"", "X", "xx", "x ", "x\0"}) {
                assertThat(callForError(
                                "Auth/Authenticate", login.setPassword(guess).build(), anonymous()))
                        .as("guess '%s'", guess)
                        .isEqualTo(Refusal.AUTH_FAILED.text());
            }
            // Tools that block password guessing count these lines.
            assertThat(log.lines).hasSize(5).containsOnly("invalid authentication request to user short was issued");
        }
    }

    /// A debug endpoint exposed passwords. The log of slow requests must not do the same.
    @Test
    void cve2021_28235PasswordsAndTokensAreNotLogged() throws Exception {
        var requests = new InternalRaftRequest.Builder[] {
            InternalRaftRequest.newBuilder()
                    .setAuthUserAdd(AuthUserAddRequest.newBuilder()
                            .setName("x")
                            .setPassword("verysecret")
                            .setHashedPassword("verysecret")),
            InternalRaftRequest.newBuilder()
                    .setAuthUserChangePassword(AuthUserChangePasswordRequest.newBuilder()
                            .setName("x")
                            .setPassword("verysecret")
                            .setHashedPassword("verysecret")),
            InternalRaftRequest.newBuilder()
                    .setAuthenticate(InternalAuthenticateRequest.newBuilder()
                            .setName("x")
                            .setPassword("verysecret")
                            .setSimpleToken("verysecret"))
        };
        try (var log = new LogLines("etcdserver")) {
            for (var request : requests) {
                var built = request.build();
                var result = new ApplyResult.AuthRequest(
                        1, new Outcome.Success<>(AuthUserAddResponse.getDefaultInstance()), built);
                new SlowRequestLogger(0)
                        .logSlowApply(1_000_000_000, new Entry(1, 1, EntryType.NORMAL, built.toByteArray()), result);
            }
            assertThat(log.lines).hasSize(3).noneMatch(line -> line.contains("verysecret"));
            assertThat(log.lines.getFirst()).contains("auth_user_add");
        }
    }

    /// PR 21683: what etcd leaves unchecked in a put of a transaction.
    @Test
    void prevKvAndLeaseOfPutInTxnAreAuthorized() throws Exception {
        var putWithPrevKv =
                RequestOp.newBuilder().setRequestPut(putRequest("k1").setPrevKv(true));
        assertThat(callForError("KV/Txn", nested(putWithPrevKv, 0), fixture.headersFor("writer")))
                .isEqualTo(DENIED);
        assertThat(callForError(
                        "Lease/LeaseGrant",
                        LeaseGrantRequest.newBuilder().setID(6).setTTL(100).build(),
                        fixture.headersFor("u")))
                .isEmpty();
        put("secret", 6);
        var putWithLease = RequestOp.newBuilder().setRequestPut(putRequest("k1").setLease(6));
        assertThat(callForError("KV/Txn", nested(putWithLease, 0), fixture.headersFor("u")))
                .isEqualTo(DENIED);
        assertThat(callForError("KV/Txn", nested(putWithLease, 1), fixture.headersFor("u")))
                .isEqualTo(DENIED);
    }

    // Changing permissions

    @Test
    void watchIsCanceledWhenPermissionIsRevoked() throws Exception {
        var call = fixture.open("Watch/Watch", fixture.headersFor("u"));
        call.send(watchCreateRequest("k", "l"));
        put("k1", 0);
        assertThat(call.result().messages()).hasSize(2);
        fixture.authRequest(
                InternalRaftRequest.newBuilder()
                        .setAuthUserRevokeRole(AuthUserRevokeRoleRequest.newBuilder()
                                .setName("u")
                                .setRole("u")),
                com.google.protobuf.Message.class);
        put("k1", 0);
        assertThat(call.result().messages()).hasSize(3);
        var lastResponse = WatchResponse.parseFrom(call.result().messages().getLast());
        assertThat(lastResponse.getCanceled()).isTrue();
        assertThat(lastResponse.getEventsList()).isEmpty();
        assertThat(lastResponse.getCancelReason()).contains("permission denied");
        assertThat(call.result().status()).isNull();
    }

    @Test
    void anonymousWatchIsCanceledWhenAuthIsEnabled() throws Exception {
        try (var freshFixture = new AuthFixture()) {
            var call = freshFixture.open("Watch/Watch", anonymous());
            call.send(watchCreateRequest("k", "l"));
            freshFixture.enableAuth();
            var lastResponse = WatchResponse.parseFrom(call.result().messages().getLast());
            assertThat(lastResponse.getCanceled()).isTrue();
        }
    }

    @Test
    void passwordChangeInvalidatesTokens() throws Exception {
        var oldToken = fixture.headersFor("u");
        var change = changePasswordRequest("u", "other");
        assertThat(callForError("Auth/UserChangePassword", change, fixture.headersFor("root")))
                .isEmpty();
        assertThat(callForError("KV/Range", range("k1", "").build(), oldToken)).isEqualTo(Refusal.INVALID_TOKEN.text());
        var oldLogin = authenticateRequest("u", "pw");
        assertThat(callForError("Auth/Authenticate", oldLogin, anonymous())).isEqualTo(Refusal.AUTH_FAILED.text());
        var newLogin = oldLogin.toBuilder().setPassword("other").build();
        assertThat(callForError("Auth/Authenticate", newLogin, anonymous())).isEmpty();
    }

    @Test
    void deletingUserInvalidatesTokens() throws Exception {
        var oldToken = fixture.headersFor("u");
        assertThat(callForError(
                        "Auth/UserDelete",
                        AuthUserDeleteRequest.newBuilder().setName("u").build(),
                        fixture.headersFor("root")))
                .isEmpty();
        assertThat(callForError("KV/Range", range("k1", "").build(), oldToken)).isEqualTo(Refusal.INVALID_TOKEN.text());
    }

    /// A caller at the current auth revision gets no error when another user's permissions change.
    @Test
    void putIsRetriedOnAuthRevisionChangeUnlessTokenPinsRevision() throws Exception {
        var puts = new RecordingCallback<dev.cetera.api.etcdserverpb.PutResponse>();
        var change = new RecordingCallback<com.google.protobuf.Message>();
        fixture.node.authRequest(
                InternalRaftRequest.newBuilder().setAuthUserGrantRole(grantRoleRequest("writer", "u")),
                com.google.protobuf.Message.class,
                change);
        fixture.node.asCaller(new Caller.User("u")).put(putRequest("k1").build(), puts);
        fixture.node
                .asCaller(new Caller.UserAtRevision("u", fixture.node.authRevision()))
                .put(putRequest("k1").build(), puts);
        fixture.runUntilIdle();
        assertThat(puts.values).hasSize(1);
        assertThat(puts.refusals).containsExactly(Refusal.OLD_AUTH_REVISION);
    }

    // Tokens

    @Test
    void invalidTokenIsRejectedAt33EvenWithAuthDisabled() throws Exception {
        try (var freshFixture = new AuthFixture()) {
            for (var headers :
                    new Metadata[] {AuthFixture.headersWithToken("garbage"), AuthFixture.headersWithToken("a.1")}) {
                assertThat(freshFixture
                                .call("KV/Range", range("k", "").build(), headers)
                                .errorText())
                        .isEqualTo(Refusal.INVALID_TOKEN.text());
                assertThat(freshFixture
                                .call("Lease/LeaseLeases", range("k", "").build(), headers)
                                .errorText())
                        .isEmpty();
            }
        }
    }

    @Test
    void tokenWithUnappliedIndexWaitsAndIsRejectedAfterTimeout() throws Exception {
        var call = fixture.open("KV/Range", AuthFixture.headersWithToken("letters.1000000"));
        call.send(range("k1", "").build());
        call.listener.onHalfClose();
        fixture.runUntilIdle();
        assertThat(call.result().status()).isNull();
        fixture.member.advanceTime(1_100);
        fixture.member.engine.timers().tick();
        fixture.runUntilIdle();
        assertThat(call.result().errorText()).isEqualTo(Refusal.INVALID_TOKEN.text());
    }

    @Test
    void unusedSimpleTokenExpires() throws Exception {
        var clock = new AtomicLong();
        try (var freshFixture =
                new AuthFixture(new FakeDisk(1), new SimpleTokenProvider(1_000, clock::get, new Random(1)))) {
            freshFixture.enableAuth();
            var headers = freshFixture.headersFor("root");
            clock.addAndGet(1_000);
            freshFixture.member.engine.timers().sweep();
            assertThat(freshFixture
                            .call("KV/Range", range("k", "").build(), headers)
                            .errorText())
                    .isEmpty();
            clock.addAndGet(1_001);
            freshFixture.member.engine.timers().sweep();
            assertThat(freshFixture
                            .call("KV/Range", range("k", "").build(), headers)
                            .errorText())
                    .isEqualTo(Refusal.INVALID_TOKEN.text());
        }
    }

    /// etcd 3.3 clients rely on this. A renewal without a token, or without permission for the lease's keys, still
    /// fails.
    @Test
    void leaseKeepAliveAcceptsExpiredToken() throws Exception {
        var clock = new AtomicLong();
        try (var freshFixture =
                new AuthFixture(new FakeDisk(1), new SimpleTokenProvider(1_000, clock::get, new Random(1)))) {
            freshFixture.addUser("stranger", null, "", "");
            freshFixture.addUser("writer", Permission.Type.WRITE, "k", "l");
            var grant = LeaseGrantRequest.newBuilder().setID(5).setTTL(100).build();
            assertThat(freshFixture.call("Lease/LeaseGrant", grant, anonymous()).errorText())
                    .isEmpty();
            var put = putRequest("k1").setLease(5).build();
            assertThat(freshFixture.call("KV/Put", put, anonymous()).errorText())
                    .isEmpty();
            freshFixture.enableAuth();
            var expiredToken = freshFixture.headersFor("writer");
            clock.addAndGet(1_001);
            freshFixture.member.engine.timers().sweep();
            assertThat(freshFixture.call("KV/Put", put, expiredToken).errorText())
                    .isEqualTo(Refusal.INVALID_TOKEN.text());
            var renewal = LeaseKeepAliveRequest.newBuilder().setID(5).build();
            var result = freshFixture.call("Lease/LeaseKeepAlive", renewal, expiredToken);
            assertThat(LeaseKeepAliveResponse.parseFrom(result.messages().getFirst())
                            .getTTL())
                    .isEqualTo(100);
            assertThat(freshFixture
                            .call("Lease/LeaseKeepAlive", renewal, anonymous())
                            .errorText())
                    .isEqualTo(USER_EMPTY);
            assertThat(freshFixture
                            .call("Lease/LeaseKeepAlive", renewal, freshFixture.headersFor("stranger"))
                            .errorText())
                    .isEqualTo(DENIED);
        }
    }

    @Test
    void authenticateFailsWithoutTokenProvider() throws Exception {
        try (var freshFixture = new AuthFixture(new FakeDisk(1), TokenProvider.none())) {
            freshFixture.enableAuth();
            var request = authenticateRequest("root", "pw");
            assertThat(freshFixture
                            .call("Auth/Authenticate", request, anonymous())
                            .errorText())
                    .isEqualTo(Refusal.AUTH_FAILED.text());
        }
    }

    @Test
    void noPasswordUserCannotLogInWithEmptyPassword() throws Exception {
        var add = AuthUserAddRequest.newBuilder().setName("byname");
        add.getOptionsBuilder().setNoPassword(true);
        assertThat(callForError("Auth/UserAdd", add.build(), fixture.headersFor("root")))
                .isEmpty();
        var request = AuthenticateRequest.newBuilder().setName("byname").build();
        assertThat(callForError("Auth/Authenticate", request, anonymous())).isEqualTo(Refusal.AUTH_FAILED.text());
    }

    /// A cluster of Cetera members keeps no password in its WAL.
    @Test
    void plaintextPasswordsAreNotWrittenToDisk() throws Exception {
        var disk = new FakeDisk(1);
        try (var freshFixture = new AuthFixture(disk)) {
            var add = AuthUserAddRequest.newBuilder().setName("someone").setPassword("verysecret");
            assertThat(freshFixture
                            .call("Auth/UserAdd", add.build(), anonymous())
                            .errorText())
                    .isEmpty();
            var change = AuthUserChangePasswordRequest.newBuilder()
                    .setName("someone")
                    .setPassword("mostsecret");
            assertThat(freshFixture
                            .call("Auth/UserChangePassword", change.build(), anonymous())
                            .errorText())
                    .isEmpty();
            freshFixture.member.engine.timers().commit();
            freshFixture.runUntilIdle();
            var diskContents = new StringBuilder();
            for (var file : disk.files().values()) {
                diskContents.append(new String(file, StandardCharsets.ISO_8859_1));
            }
            assertThat(diskContents).contains("someone").doesNotContain("verysecret", "mostsecret");
        }
    }

    /// A hash that a client sends is ignored.
    @Test
    void clientSuppliedHashIsIgnoredInUserAdd() throws Exception {
        var add = AuthUserAddRequest.newBuilder().setName("x").setPassword("pw").setHashedPassword("eA==");
        assertThat(callForError("Auth/UserAdd", add.build(), fixture.headersFor("root")))
                .isEmpty();
        assertThat(fixture.token("x")).isNotEmpty();
    }
}
