package dev.cetera.lab.interop.mixed;

import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserListRequest;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.ArrayList;
import java.util.List;

/// The users of a test cluster. Each has a role of its own name, which may write only the key `home/NAME`.
///
/// Confined to the test's thread.
final class UserFixture {
    static final String ROOT = "root";

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private final Cluster cluster;
    private final List<String> users = new ArrayList<>();
    private boolean isAuthEnabled;

    UserFixture(Cluster cluster) {
        this.cluster = cluster;
    }

    /// Adds a user. The kind of `member` decides how the password is written to the log.
    void add(String user, Member member) {
        var permission =
                Permission.newBuilder().setPermType(Permission.Type.READWRITE).setKey(homeKey(user));
        Requests.applyOnce(
                cluster, "user name already exists", () -> auth(member).userAdd(userAddRequest(user, password(user))));
        Requests.applyOnce(
                cluster,
                "role name already exists",
                () -> auth(member)
                        .roleAdd(AuthRoleAddRequest.newBuilder().setName(user).build()));
        Requests.retry(
                cluster,
                () -> auth(member)
                        .roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                                .setName(user)
                                .setPerm(permission)
                                .build()));
        Requests.retry(cluster, () -> auth(member).userGrantRole(grantRoleRequest(user, user)));
        users.add(user);
    }

    /// Enables auth, unless it is enabled. Afterwards only clients with root's certificate work without a token.
    void enableAuth(Member member) {
        if (!isAuthEnabled) {
            Requests.applyOnce(
                    cluster,
                    "user name is empty",
                    () -> auth(member).authEnable(AuthEnableRequest.getDefaultInstance()));
            isAuthEnabled = true;
        }
    }

    /// Checks the users as `member` holds them: their names, and with auth enabled their passwords and permissions.
    void verify(Member member) {
        if (!isAuthEnabled) {
            var response =
                    Requests.retry(cluster, () -> auth(member).userList(AuthUserListRequest.getDefaultInstance()));
            assertThat(response.getUsersList())
                    .as("users on %s", member.name())
                    .containsExactlyInAnyOrderElementsOf(users);
            return;
        }
        for (String user : users) {
            if (!user.equals(ROOT)) {
                verifyAccess(member, user);
            }
        }
    }

    private void verifyAccess(Member member, String user) {
        // A 3.4 member that applies a hashed password stores the hash of the empty one.
        assertThatThrownBy(() -> authenticate(member, user, ""))
                .as("%s on %s with an empty password", user, member.name())
                .hasMessageContaining("authentication failed");
        var headers = new Metadata();
        headers.put(TOKEN, authenticate(member, user, password(user)));
        put(member, headers, homeKey(user));
        assertThatThrownBy(() -> put(member, headers, homeKey(ROOT)))
                .as("%s on %s writes a forbidden key", user, member.name())
                .hasMessageContaining("permission denied");
    }

    private String authenticate(Member member, String user, String password) {
        var request = authenticateRequest(user, password);
        return Requests.retry(cluster, () -> auth(member).authenticate(request)).getToken();
    }

    private void put(Member member, Metadata headers, ByteString key) {
        Requests.retry(
                cluster,
                () -> cluster.connection(member)
                        .kv(Requests.DEADLINE)
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                        .put(PutRequest.newBuilder().setKey(key).build()));
    }

    private AuthGrpc.AuthBlockingStub auth(Member member) {
        var channel = cluster.connection(member).channel();
        channel.resetConnectBackoff();
        return AuthGrpc.newBlockingStub(channel).withDeadlineAfter(Requests.DEADLINE);
    }

    private static ByteString homeKey(String user) {
        return ByteString.copyFromUtf8("home/" + user);
    }

    private static String password(String user) {
        return "password of " + user;
    }
}
