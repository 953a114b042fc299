package dev.cetera.proxy.grpc;

import static dev.cetera.proxy.grpc.GrpcProxyTest.get;
import static dev.cetera.proxy.grpc.GrpcProxyTest.range;
import static dev.cetera.proxy.grpc.RunningProxy.put;
import static dev.cetera.proxy.grpc.WatchCoalescingTest.key;
import static dev.cetera.proxy.grpc.WatchCoalescingTest.stream;
import static dev.cetera.proxy.grpc.WatchCoalescingTest.subscribe;
import static dev.cetera.rpc.GrpcRequests.authenticateRequest;
import static dev.cetera.rpc.GrpcRequests.bytes;
import static dev.cetera.rpc.GrpcRequests.changePasswordRequest;
import static dev.cetera.rpc.GrpcRequests.grantPermissionRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static dev.cetera.testkit.Await.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleAddRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cetera.api.etcdserverpb.ClusterGrpc;
import dev.cetera.api.etcdserverpb.MemberListRequest;
import dev.cetera.embed.RunningMember;
import dev.cetera.testkit.Await;
import io.grpc.Channel;
import io.grpc.Status;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Nothing that the proxy shares crosses from one caller to another.
class ProxyAuthTest {
    private static RunningMember member;
    private static RunningProxy proxy;
    private static Channel root;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = new RunningMember(dir, "--unsafe-no-fsync", "--bcrypt-cost=4", "--initial-cluster-release=latest");
        proxy = new RunningProxy(member.address());
        put(proxy.channel(), "secret", "s");
        addUser(proxy.channel(), "root");
        var _ = AuthGrpc.newBlockingStub(proxy.channel()).authEnable(AuthEnableRequest.getDefaultInstance());
        root = login(proxy, "root");
    }

    @AfterAll
    static void stop() {
        proxy.close();
        member.close();
    }

    /// The user has a role of its name, which may read the key of that name.
    private static void addUser(Channel admin, String name) {
        var auth = AuthGrpc.newBlockingStub(admin);
        var _ = auth.userAdd(userAddRequest(name, "pw"));
        var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
        var _ = auth.userGrantRole(grantRoleRequest(name, name));
        var _ = auth.roleGrantPermission(
                grantPermissionRequest(name, Permission.newBuilder().setKey(bytes(name))));
    }

    private static Channel login(RunningProxy targetProxy, String name) {
        var request = authenticateRequest(name, "pw");
        return RunningProxy.withToken(
                targetProxy.channel(),
                AuthGrpc.newBlockingStub(targetProxy.channel())
                        .authenticate(request)
                        .getToken());
    }

    private static void changePassword(String name) {
        var _ = AuthGrpc.newBlockingStub(root).userChangePassword(changePasswordRequest(name, "new"));
    }

    @Test
    void aCachedRangeIsServedOnlyToTheCallerThatReadIt() {
        addUser(root, "reader");
        var reader = login(proxy, "reader");
        var secret = range("secret").setSerializable(true);
        assertThat(get(root, secret)).containsExactly("secret=s");
        assertThatThrownBy(() -> get(proxy.channel(), secret)).hasMessageContaining("user name is empty");
        assertThatThrownBy(() -> get(reader, secret)).hasMessageContaining("permission denied");
    }

    @Test
    void revokingRoleEndsCachedReadsAndWatches() throws Exception {
        addUser(root, "revoked");
        var user = login(proxy, "revoked");
        try (var rootStream = stream(root);
                var userStream = stream(user)) {
            subscribe(rootStream, key("revoked"));
            subscribe(userStream, key("revoked"));
            subscribe(userStream, key("revoked"));
            var read = range("revoked").setSerializable(true);
            assertThat(get(user, read)).isEmpty();

            var _ = AuthGrpc.newBlockingStub(root)
                    .userRevokeRole(AuthUserRevokeRoleRequest.newBuilder()
                            .setName("revoked")
                            .setRole("revoked")
                            .build());
            assertThatThrownBy(() -> get(user, read)).hasMessageContaining("permission denied");
            put(root, "revoked", "v");
            assertThat(rootStream.next().getEventsCount()).isOne();
            for (int i = 0; i < 2; i++) {
                assertThat(userStream.next().getCancelReason()).contains("permission denied");
            }
        }
    }

    @Test
    void watchIsNotSharedWithUnauthorizedCallerOrInvalidToken() throws Exception {
        addUser(root, "ended");
        var user = login(proxy, "ended");
        try (var rootStream = stream(root);
                var anonymous = stream(proxy.channel());
                var userStream = stream(user)) {
            subscribe(rootStream, key("secret"));
            assertThat(subscribe(anonymous, key("secret")).getCancelReason()).contains("user name is empty");
            assertThat(subscribe(userStream, key("secret")).getCancelReason()).contains("permission denied");

            assertThat(subscribe(userStream, key("ended")).getCanceled()).isFalse();
            changePassword("ended");
            var rejection = subscribe(userStream, key("ended"));
            assertThat(rejection.getWatchId()).isEqualTo(-1);
            assertThat(rejection.getCancelReason()).contains("invalid auth token");
        }
    }

    @Test
    void resumeWithInvalidTokenEndsClientStreamAsUnavailable() throws Exception {
        addUser(root, "resumed");
        try (var link = new Link(member.address());
                var linkedProxy = new RunningProxy(link.address());
                var watch = stream(login(linkedProxy, "resumed"))) {
            subscribe(watch, key("resumed"));
            link.cut();
            changePassword("resumed");
            link.restore();
            assertThat(watch.awaitEnd().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        }
    }

    @Test
    void proxyWithoutCredentialsIsHealthyUnderAuth() {
        await("health", Duration.ofSeconds(60), () -> GrpcProxyTest.healthStatusCode(proxy) == 200);
    }

    @Test
    void proxyRegistersAsResolverUserWithoutSharingItsToken(@TempDir Path dir) throws Exception {
        addUser(root, "registrar");
        var keys = Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(bytes("proxies/"))
                .setRangeEnd(bytes("proxies0"));
        var _ = AuthGrpc.newBlockingStub(root)
                .roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("registrar")
                        .setPerm(keys)
                        .build());
        put(root, "proxies/other.test:2", "{\"Addr\":\"other.test:2\"}");

        try (var registeredProxy = new RunningProxy(
                member.address(),
                "--advertise-client-url=one.test:1",
                "--resolver-prefix=proxies",
                "--resolver-ttl=60",
                "--resolver-user=registrar",
                "--resolver-password-file=" + Files.writeString(dir.resolve("password"), "\uFEFFpw\r\n"))) {
            var cluster = ClusterGrpc.newBlockingStub(registeredProxy.channel());
            BooleanSupplier listsBoth = () ->
                    cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersCount() == 2;
            Await.await("both proxies", Duration.ofSeconds(30), listsBoth::getAsBoolean);
            changePassword("registrar");
            Files.writeString(dir.resolve("password"), "new");
            Await.await("a new token", Duration.ofSeconds(30), listsBoth::getAsBoolean);

            assertThatThrownBy(() -> put(registeredProxy.channel(), "proxies/x", ""))
                    .hasMessageContaining("user name is empty");
        }
    }
}
