package dev.cetera.apply;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.authpb.User;
import dev.cetera.api.authpb.UserAddOptions;
import dev.cetera.api.etcdserverpb.AuthDisableRequest;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetResponse;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleListRequest;
import dev.cetera.api.etcdserverpb.AuthRoleListResponse;
import dev.cetera.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserAddRequest;
import dev.cetera.api.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cetera.api.etcdserverpb.AuthUserDeleteRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetRequest;
import dev.cetera.api.etcdserverpb.AuthUserGetResponse;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.AuthUserListResponse;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.AuthenticateResponse;
import dev.cetera.api.etcdserverpb.InternalAuthenticateRequest;
import dev.cetera.api.etcdserverpb.InternalRaftRequest;
import dev.cetera.api.etcdserverpb.LeaseRevokeRequest;
import dev.cetera.api.etcdserverpb.TxnRequest;
import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.Authorization;
import dev.cetera.auth.Bcrypt;
import dev.cetera.cluster.Members;
import dev.cetera.disk.FakeDisk;
import dev.cetera.mvcc.Outcome;
import dev.cetera.schema.Bucket;
import dev.cetera.version.Version;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests log entries that change users, roles and permissions.
class AuthApplierTest {
    private ApplyFixture machine;

    @BeforeEach
    void open() throws IOException {
        machine = new ApplyFixture();
    }

    // Requests

    private static InternalRaftRequest.Builder request() {
        return InternalRaftRequest.newBuilder();
    }

    private static InternalRaftRequest.Builder addUser(String name, String password) {
        return request()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(password));
    }

    private static InternalRaftRequest.Builder deleteUser(String name) {
        return request().setAuthUserDelete(AuthUserDeleteRequest.newBuilder().setName(name));
    }

    private static InternalRaftRequest.Builder addRole(String name) {
        return request().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name));
    }

    private static InternalRaftRequest.Builder deleteRole(String name) {
        return request().setAuthRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(name));
    }

    private static InternalRaftRequest.Builder grantRole(String user, String role) {
        return request()
                .setAuthUserGrantRole(
                        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role));
    }

    private static InternalRaftRequest.Builder revokeRole(String user, String role) {
        return request()
                .setAuthUserRevokeRole(
                        AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role));
    }

    private static InternalRaftRequest.Builder grantPermission(
            String role, Permission.Type type, String key, String end) {
        return request()
                .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(role)
                        .setPerm(Permission.newBuilder()
                                .setPermType(type)
                                .setKey(ByteString.copyFromUtf8(key))
                                .setRangeEnd(ByteString.copyFromUtf8(end))));
    }

    private static InternalRaftRequest.Builder revokePermission(String role, String key, String end) {
        return request()
                .setAuthRoleRevokePermission(AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(role)
                        .setKey(ByteString.copyFromUtf8(key))
                        .setRangeEnd(ByteString.copyFromUtf8(end)));
    }

    private static InternalRaftRequest.Builder enable() {
        return request().setAuthEnable(AuthEnableRequest.getDefaultInstance());
    }

    private static InternalRaftRequest.Builder disable() {
        return request().setAuthDisable(AuthDisableRequest.getDefaultInstance());
    }

    private void applyOk(InternalRaftRequest.Builder... requests) throws IOException {
        for (var request : requests) {
            assertThat(machine.applyForOutcome(request)).isInstanceOf(Outcome.Success.class);
        }
    }

    private long authRevision() {
        return machine.state.authStore().current().revision();
    }

    /// Enables authentication, and sends all later requests as root.
    private void enableAuthAsRoot() throws IOException {
        applyOk(addUser("root", "rootpw"), grantRole("root", "root"), enable());
        actAsRoot();
    }

    private void actAsRoot() {
        machine.actAs(new AuthInfo("root", authRevision()));
    }

    private Map<String, String> rows(Bucket bucket) throws IOException {
        var rows = new LinkedHashMap<String, String>();
        machine.state
                .backend()
                .forEach(
                        bucket,
                        (key, value) ->
                                rows.put(new String(key, UTF_8), HexFormat.of().formatHex(value)));
        return rows;
    }

    // Stored rows

    @Test
    void authRevisionStartsAtOne() throws IOException {
        assertThat(authRevision()).isEqualTo(1);
        assertThat(rows(Bucket.AUTH)).containsExactly(Map.entry("authRevision", "0000000000000001"));
    }

    /// Applies the requests that produced the golden database, and compares the rows.
    @Test
    void authRowsMatchEtcdByteForByte() throws IOException {
        applyOk(
                addUser("root", "rootpw"),
                addUser("alice", "alicepw"),
                addRole("root"),
                addRole("readers"),
                grantPermission("readers", Permission.Type.READ, "dir/", "dir0"),
                grantPermission("readers", Permission.Type.WRITE, "exact", ""),
                grantPermission("readers", Permission.Type.READWRITE, "\0", "\0"),
                grantRole("root", "root"),
                grantRole("alice", "readers"),
                enable());
        assertThat(rows(Bucket.AUTH))
                .containsExactly(Map.entry("authEnabled", "01"), Map.entry("authRevision", "000000000000000a"));
        assertThat(rows(Bucket.AUTH_ROLES))
                .containsExactly(
                        Map.entry(
                                "readers",
                                "0a0772656164657273120808021201001a0100120c12046469722f1a04646972301209080112056578616374"),
                        Map.entry("root", "0a04726f6f74"));
        assertThat(userRowWithoutHash("alice")).isEqualTo("0a05616c696365123c" + "1a0772656164657273");
        assertThat(userRowWithoutHash("root")).isEqualTo("0a04726f6f74123c" + "1a04726f6f74");
    }

    private String userRowWithoutHash(String user) throws IOException {
        var row = requireNonNull(rows(Bucket.AUTH_USERS).get(user));
        int hashOffset = row.indexOf("123c") + 4;
        assertThat(new String(HexFormat.of().parseHex(row.substring(hashOffset, hashOffset + 14)), UTF_8))
                .isEqualTo("$2a$10$");
        return row.substring(0, hashOffset) + row.substring(hashOffset + 120);
    }

    @Test
    void authStateSurvivesRestart() throws IOException {
        var disk = new FakeDisk(1);
        machine = new ApplyFixture(disk, Long.MAX_VALUE);
        applyOk(
                addRole("r"),
                grantPermission("r", Permission.Type.READ, "a", "b"),
                addUser("u", "pw"),
                grantRole("u", "r"));
        enableAuthAsRoot();
        machine.state.backend().commit();
        machine.state.backend().close();
        long revisionBefore = authRevision();
        machine = new ApplyFixture(disk, Long.MAX_VALUE);
        assertThat(authRevision()).isEqualTo(revisionBefore);
        var authSnapshot = machine.state.authStore().current();
        assertThat(authSnapshot.isEnabled()).isTrue();
        var authorization =
                Authorization.atAdmission(authSnapshot, new AuthInfo("u", revisionBefore), (_, _) -> null, null);
        assertThat(authorization.checkWatch(bytes("a"), bytes(""))).isNull();
        assertThat(authorization.checkWatch(bytes("b"), bytes(""))).isEqualTo(Refusal.PERMISSION_DENIED);
    }

    private static byte[] bytes(String text) {
        return ByteString.copyFromUtf8(text).toByteArray();
    }

    /// All members store a hash from the proposer unchanged.
    @Test
    void hashedPasswordIsStoredUnchanged() throws IOException {
        var hashed = Base64.getEncoder().encodeToString("$2a$10$hash".getBytes(UTF_8));
        applyOk(request()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder().setName("u").setHashedPassword(hashed)));
        var user =
                User.parseFrom(HexFormat.of().parseHex(rows(Bucket.AUTH_USERS).get("u")));
        assertThat(user.getPassword().toStringUtf8()).isEqualTo("$2a$10$hash");
    }

    /// Members of etcd 3.4 propose such a user with the empty password.
    @Test
    void emptyPasswordDoesNotMatchNoPasswordUser() throws IOException {
        applyOk(request()
                .setAuthUserAdd(AuthUserAddRequest.newBuilder()
                        .setName("u")
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))));
        var hash = requireNonNull(machine.state.authStore().current().passwordHash("u"));
        assertThat(new Bcrypt(4, new SecureRandom()).matches(hash, "")).isFalse();
    }

    /// Go sorts roles by their UTF-8 bytes, which differs from the order of Java's strings.
    @Test
    void userRolesAreStoredInByteOrder() throws IOException {
        applyOk(
                addUser("u", "pw"),
                addRole("\uff21"),
                addRole("\ud83d\ude00"),
                grantRole("u", "\ud83d\ude00"),
                grantRole("u", "\uff21"));
        var user =
                User.parseFrom(HexFormat.of().parseHex(rows(Bucket.AUTH_USERS).get("u")));
        assertThat(user.getRolesList()).containsExactly("\uff21", "\ud83d\ude00"); // by their bytes
    }

    // Revisions

    @Test
    void everyChangeExceptEnableIncrementsAuthRevision() throws IOException {
        applyOk(addUser("root", "x"));
        assertThat(authRevision()).isEqualTo(2);
        applyOk(grantRole("root", "root"), grantRole("root", "root")); // the second changes nothing
        assertThat(authRevision()).isEqualTo(3);
        applyOk(enable());
        assertThat(authRevision()).isEqualTo(3);
        actAsRoot();
        applyOk(enable());
        assertThat(authRevision()).isEqualTo(3);
        applyOk(disable());
        assertThat(authRevision()).isEqualTo(4);
        machine.actAs(AuthInfo.ANONYMOUS);
        applyOk(disable());
        assertThat(authRevision()).isEqualTo(4);
        assertThat(machine.applyRejected(addUser("root", "x"))).isEqualTo(Refusal.USER_EXISTS);
        assertThat(authRevision()).isEqualTo(4);
        applyOk(request()
                .setAuthUserChangePassword(AuthUserChangePasswordRequest.newBuilder()
                        .setName("root")
                        .setPassword("y")));
        assertThat(authRevision()).isEqualTo(5);
        applyOk(
                addRole("r"),
                grantPermission("r", Permission.Type.READ, "a", ""),
                revokePermission("r", "a", ""),
                grantRole("root", "r"));
        assertThat(authRevision()).isEqualTo(9);
        applyOk(deleteRole("r"), revokeRole("root", "root"), deleteUser("root"));
        assertThat(authRevision()).isEqualTo(12);
    }

    // Errors

    @Test
    void authEnableRequiresRootUserWithRootRole() throws IOException {
        assertThat(machine.applyRejected(enable())).isEqualTo(Refusal.ROOT_USER_MISSING);
        applyOk(addUser("root", "x"));
        assertThat(machine.applyRejected(enable())).isEqualTo(Refusal.ROOT_ROLE_MISSING);
        applyOk(grantRole("root", "root"), enable());
    }

    @Test
    void missingOrDuplicateUsersRolesAndPermissionsAreRejected() throws IOException {
        applyOk(addUser("u", "x"), addRole("r"));
        assertThat(machine.applyRejected(addUser("", "x"))).isEqualTo(Refusal.USER_EMPTY);
        assertThat(machine.applyRejected(addRole(""))).isEqualTo(Refusal.ROLE_EMPTY);
        assertThat(machine.applyRejected(addRole("r"))).isEqualTo(Refusal.ROLE_EXISTS);
        assertThat(machine.applyRejected(deleteUser("v"))).isEqualTo(Refusal.USER_NOT_FOUND);
        assertThat(machine.applyRejected(deleteRole("s"))).isEqualTo(Refusal.ROLE_NOT_FOUND);
        assertThat(machine.applyRejected(grantRole("v", "r"))).isEqualTo(Refusal.USER_NOT_FOUND);
        assertThat(machine.applyRejected(grantRole("u", "s"))).isEqualTo(Refusal.ROLE_NOT_FOUND);
        assertThat(machine.applyRejected(revokeRole("u", "r"))).isEqualTo(Refusal.ROLE_NOT_GRANTED);
        assertThat(machine.applyRejected(revokePermission("r", "a", ""))).isEqualTo(Refusal.PERMISSION_NOT_GRANTED);
        assertThat(machine.applyRejected(revokePermission("s", "a", ""))).isEqualTo(Refusal.ROLE_NOT_FOUND);
        assertThat(machine.applyRejected(grantPermission("s", Permission.Type.READ, "a", "")))
                .isEqualTo(Refusal.ROLE_NOT_FOUND);
        assertThat(machine.applyRejected(request()
                        .setAuthRoleGrantPermission(
                                AuthRoleGrantPermissionRequest.newBuilder().setName("r"))))
                .isEqualTo(Refusal.PERMISSION_NOT_GIVEN);
        assertThat(machine.applyRejected(
                        request().setAuthUserGet(AuthUserGetRequest.newBuilder().setName("v"))))
                .isEqualTo(Refusal.USER_NOT_FOUND);
        assertThat(machine.applyRejected(
                        request().setAuthRoleGet(AuthRoleGetRequest.newBuilder().setRole("s"))))
                .isEqualTo(Refusal.ROLE_NOT_FOUND);
    }

    /// Committing such a key would fail, and again after every restart.
    @Test
    void nameLongerThanBoltKeyLimitIsRejected() throws IOException {
        var longestName = "\u00e9".repeat(16_384); // two bytes each
        assertThat(machine.applyRejected(addUser(longestName + "x", "x"))).isEqualTo(Refusal.REQUEST_TOO_LARGE);
        assertThat(machine.applyRejected(addRole(longestName + "x"))).isEqualTo(Refusal.REQUEST_TOO_LARGE);
        applyOk(addUser(longestName, "x"), addRole(longestName));
        machine.state.backend().commit();
        assertThat(rows(Bucket.AUTH_ROLES)).containsOnlyKeys(longestName);
    }

    /// Applies a request as a Go member proposes Latin-1 input: each question mark becomes an invalid UTF-8 byte.
    private void applyOkAsLatin1(InternalRaftRequest.Builder request) throws IOException {
        byte[] data = request.build().toByteArray();
        for (int i = 0; i < data.length; i++) {
            data[i] = data[i] == '?' ? (byte) 0xfc : data[i];
        }
        assertThat(machine.apply(data))
                .isInstanceOfSatisfying(
                        ApplyResult.AuthRequest.class,
                        result -> assertThat(result.outcome()).isInstanceOf(Outcome.Success.class));
    }

    @Test
    void nonUtf8NamesAndPasswordsKeepTheirBytes() throws IOException {
        var disk = new FakeDisk(1);
        machine = new ApplyFixture(disk, Long.MAX_VALUE);
        applyOkAsLatin1(addUser("m?ller", "?"));
        applyOkAsLatin1(addRole("r?le"));
        applyOkAsLatin1(grantRole("m?ller", "r?le"));
        applyOk(addUser("m\u00fcller", "\u00fc"));
        assertThat(authRevision()).isEqualTo(5);
        assertThat(machine.state.backend().get(Bucket.AUTH_USERS, "m\u00fcller".getBytes(ISO_8859_1)))
                .endsWith(3 << 3 | 2, 4, 'r', 0xfc, 'l', 'e');
        machine.state.backend().commit();
        machine.state.backend().close();

        machine = new ApplyFixture(disk, Long.MAX_VALUE);
        var authStore = machine.state.authStore();
        assertThat(authStore.userNames()).hasSize(2).startsWith("m\u00fcller");
        var name = authStore.userNames().getLast();
        assertThat(authStore.rolesOf(name)).isEqualTo(authStore.roleNames()).hasSize(1);
        var hash = requireNonNull(authStore.current().passwordHash(name)).toByteArray();
        assertThat(BCrypt.verifyer().verify(new byte[] {(byte) 0xfc}, hash).verified)
                .isTrue();
    }

    @Test
    void rootUserAndRoleCannotBeRemovedWhileAuthIsEnabled() throws IOException {
        enableAuthAsRoot();
        applyOk(addRole("root"));
        actAsRoot();
        assertThat(machine.applyRejected(deleteUser("root"))).isEqualTo(Refusal.INVALID_AUTH_MANAGEMENT);
        assertThat(machine.applyRejected(deleteRole("root"))).isEqualTo(Refusal.INVALID_AUTH_MANAGEMENT);
        assertThat(machine.applyRejected(revokeRole("root", "root"))).isEqualTo(Refusal.INVALID_AUTH_MANAGEMENT);
    }

    @Test
    void deletedRoleIsRevokedFromUsers() throws IOException {
        applyOk(
                addUser("u", "x"),
                addRole("r"),
                addRole("s"),
                grantRole("u", "s"),
                grantRole("u", "r"),
                deleteRole("r"));
        assertThat(machine.applyOk(
                                request()
                                        .setAuthUserGet(
                                                AuthUserGetRequest.newBuilder().setName("u")),
                                AuthUserGetResponse.class)
                        .getRolesList())
                .containsExactly("s");
    }

    @Test
    void userAndRoleListsAreInByteOrder() throws IOException {
        for (var name : new String[] {"b", "\ud83d\ude00", "a", "\uff21", "B"}) {
            applyOk(addUser(name, "x"), addRole(name));
        }
        var users = machine.applyOk(
                request().setAuthUserList(AuthUserListRequest.getDefaultInstance()), AuthUserListResponse.class);
        var roles = machine.applyOk(
                request().setAuthRoleList(AuthRoleListRequest.getDefaultInstance()), AuthRoleListResponse.class);
        assertThat(users.getUsersList()).containsExactly("B", "a", "b", "\uff21", "\ud83d\ude00");
        assertThat(roles.getRolesList()).isEqualTo(users.getUsersList());
    }

    @Test
    void grantReplacesOnlyFirstPermissionWithSameKey() throws IOException {
        applyOk(
                addRole("r"),
                grantPermission("r", Permission.Type.READ, "a", "b"),
                grantPermission("r", Permission.Type.WRITE, "a", "b"),
                grantPermission("r", Permission.Type.READ, "a", ""),
                grantPermission("r", Permission.Type.READWRITE, "a", ""));
        assertThat(permissionsOf("r")).containsExactly("WRITE a..b", "READ a..", "READWRITE a..");
    }

    private List<String> permissionsOf(String role) throws IOException {
        var response = machine.applyOk(
                request().setAuthRoleGet(AuthRoleGetRequest.newBuilder().setRole(role)), AuthRoleGetResponse.class);
        return response.getPermList().stream()
                .map(permission ->
                        permission.getPermType() + " " + permission.getKey().toStringUtf8() + ".."
                                + permission.getRangeEnd().toStringUtf8())
                .toList();
    }

    /// The order matters because a later grant can replace only the first permission with its key.
    @Test
    void permissionsWithEqualKeysFollowGoSortOrder() throws IOException {
        applyOk(addRole("r"), grantPermission("r", Permission.Type.READWRITE, "b", "z"));
        for (var key : List.of("b", "c", "d", "e", "f", "a")) {
            applyOk(grantPermission("r", Permission.Type.READ, key, ""));
        }
        assertThat(permissionsOf("r"))
                .containsExactly(
                        "READ a..", "READ b..", "READWRITE b..z", "READ c..", "READ d..", "READ e..", "READ f..");
        applyOk(grantPermission("r", Permission.Type.READ, "b", "z"));
        assertThat(permissionsOf("r")).startsWith("READ a..", "READ b..", "READWRITE b..z", "READ b..z", "READ c..");
    }

    // Tokens

    @Test
    void simpleTokenIsProposerPrefixPlusEntryIndex() throws IOException {
        assertThat(machine.applyRejected(authenticate("root"))).isEqualTo(Refusal.AUTH_NOT_ENABLED);
        enableAuthAsRoot();
        assertThat(machine.applyRejected(authenticate("nobody"))).isEqualTo(Refusal.AUTH_FAILED);
        var token = machine.applyOk(authenticate("root"), AuthenticateResponse.class)
                .getToken();
        assertThat(token).isEqualTo("letters." + machine.state.backend().consistentIndex());
    }

    private static InternalRaftRequest.Builder authenticate(String name) {
        return request()
                .setAuthenticate(
                        InternalAuthenticateRequest.newBuilder().setName(name).setSimpleToken("letters"));
    }

    // Permission checks at apply time

    @Test
    void applyChecksUserAndAuthRevisionOfRequestHeader() throws IOException {
        applyOk(
                addUser("u", "x"),
                addRole("r"),
                grantPermission("r", Permission.Type.READWRITE, "k", "l"),
                grantRole("u", "r"));
        enableAuthAsRoot();
        machine.actAs(AuthInfo.ANONYMOUS);
        assertThat(machine.applyRejected(ApplyFixture.raftRequest(ApplyFixture.put("k", "v"))))
                .isEqualTo(Refusal.USER_EMPTY);
        machine.actAs(new AuthInfo("u", authRevision()));
        applyOk(ApplyFixture.raftRequest(ApplyFixture.put("k", "v")));
        assertThat(machine.applyRejected(ApplyFixture.raftRequest(ApplyFixture.put("x", "v"))))
                .isEqualTo(Refusal.PERMISSION_DENIED);
        assertThat(machine.applyRejected(ApplyFixture.raftRequest(ApplyFixture.delete("k", "m"))))
                .isEqualTo(Refusal.PERMISSION_DENIED);
        assertThat(machine.applyRejected(addRole("s"))).isEqualTo(Refusal.PERMISSION_DENIED);
        long oldRevision = authRevision();
        actAsRoot();
        applyOk(addRole("t"));
        machine.actAs(new AuthInfo("u", oldRevision));
        assertThat(machine.applyRejected(ApplyFixture.raftRequest(ApplyFixture.put("k", "v"))))
                .isEqualTo(Refusal.OLD_AUTH_REVISION);
        machine.actAs(new AuthInfo("ghost", authRevision()));
        assertThat(machine.applyRejected(ApplyFixture.raftRequest(ApplyFixture.put("k", "v"))))
                .isEqualTo(Refusal.PERMISSION_DENIED);
    }

    /// etcd 3.3 members apply a nested transaction without a permission check, so this member must too. Its own
    /// clients' requests are checked at admission.
    @Test
    void nestedTxnSkipsPermissionCheckAsInEtcd33() throws IOException {
        applyOk(addUser("u", "x"));
        enableAuthAsRoot();
        machine.actAs(new AuthInfo("u", authRevision()));
        var inner = TxnRequest.newBuilder().addSuccess(ApplyFixture.op(ApplyFixture.put("x", "v")));
        var nested = TxnRequest.newBuilder()
                .addSuccess(dev.cetera.api.etcdserverpb.RequestOp.newBuilder().setRequestTxn(inner));
        applyOk(ApplyFixture.raftRequest(nested));
        assertThat(machine.applyRejected(ApplyFixture.raftRequest(inner))).isEqualTo(Refusal.PERMISSION_DENIED);
    }

    /// An etcd 3.2 leader revokes expired leases without a user in the header.
    @Test
    void leaseRevokeSkipsPermissionCheckAtClusterVersion32() throws IOException {
        enableAuthAsRoot();
        applyOk(
                ApplyFixture.grant(7, 60),
                ApplyFixture.raftRequest(ApplyFixture.put("a", "1").setLease(7)));
        machine.actAs(AuthInfo.ANONYMOUS);
        var revocation =
                request().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));
        assertThat(machine.applyRejected(revocation)).isEqualTo(Refusal.USER_EMPTY);
        machine.apply(Members.setVersion(1, new Version(3, 2, 0)).toByteArray());
        long revisionBefore = machine.revision();
        applyOk(revocation);
        assertThat(machine.revision()).isEqualTo(revisionBefore + 1);
    }
}
