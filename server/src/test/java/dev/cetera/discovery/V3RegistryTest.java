package dev.cetera.discovery;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.changePasswordRequest;
import static dev.cetera.rpc.GrpcRequests.grantRoleRequest;
import static dev.cetera.rpc.GrpcRequests.userAddRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.config.Config;
import dev.cetera.discovery.Registry.Registration;
import dev.cetera.discovery.Registry.UnavailableException;
import dev.cetera.embed.RunningMember;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.tls.TestCa;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The v3 discovery client, with a Cetera member as the service. The timeout is below [Registry#WATCH_TIMEOUT],
/// so a watch that misses a change fails its test.
@Timeout(55)
class V3RegistryTest {
    private static final Registration A = new Registration("a1", "a=http://127.0.0.1:1");
    private static final Registration B = new Registration("b2", "b=http://127.0.0.1:2");

    @TempDir
    Path dir;

    private RunningMember startService(String... flags) throws Exception {
        return new RunningMember(dir.resolve("service"), flags);
    }

    private static String endpoint(RunningMember member) {
        return "127.0.0.1:" + member.address().getPort();
    }

    private static V3Registry registry(String endpoints, String... extraFlags) throws IOException {
        var flags = new ArrayList<>(List.of("--discovery-token=t", "--discovery-endpoints=" + endpoints));
        flags.addAll(List.of(extraFlags));
        return new V3Registry(Config.ofFlags(flags.toArray(String[]::new)).settings());
    }

    private static ServerSocket silentSocket() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    private static long put(RunningMember member, String key, String value) {
        var request = PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value));
        return KVGrpc.newBlockingStub(member.channel())
                .put(request.build())
                .getHeader()
                .getRevision();
    }

    @Test
    void registrationsOfTheTokenAreListedInTheOrderOfCreation() throws Exception {
        try (var service = startService();
                var registry = registry(endpoint(service))) {
            registry.register(B);
            registry.register(A);
            registry.register(B);
            var _ = put(service, "/_etcd/registry/t/members/junk", "no URL");
            long revision = put(service, "/_etcd/registry/t/members0", "c=http://127.0.0.1:3");

            assertThat(registry.list()).isEqualTo(new Registry.Listing(List.of(B, A), revision));
        }
    }

    @Test
    void aWatchEndsAtAChangeAndAtACompactedRevision() throws Exception {
        try (var service = startService();
                var registry = registry(endpoint(service))) {
            long startRevision = registry.list().revision();
            registry.register(A);
            registry.awaitChange(startRevision);

            var _ = put(service, "other", "1");
            var compaction = CompactionRequest.newBuilder().setRevision(put(service, "other", "2"));
            var _ = KVGrpc.newBlockingStub(service.channel()).compact(compaction.build());
            registry.awaitChange(startRevision);
        }
    }

    @Test
    void unavailableEndpointsAreSkipped() throws Exception {
        var missingSocket = "unix://" + dir.resolve("missing");
        try (var service = startService();
                var silentServer = silentSocket();
                var registry = registry(missingSocket + ",http://127.0.0.1:" + silentServer.getLocalPort() + ",http://"
                        + endpoint(service))) {
            var _ = put(service, "/_etcd/registry/t/_config/size", "3");

            assertThat(registry.size()).isEqualTo("3");
        }
    }

    @Test
    void anUnreachableServiceMayBeRetried() throws Exception {
        try (var silentServer = silentSocket();
                var registry = registry("127.0.0.1:" + silentServer.getLocalPort(), "--discovery-dial-timeout=50ms")) {
            assertThatThrownBy(registry::list)
                    .isInstanceOf(UnavailableException.class)
                    .hasMessage("127.0.0.1:" + silentServer.getLocalPort() + ": context deadline exceeded");
        }
    }

    @Test
    void theServiceMayListenOnAUnixSocket() throws Exception {
        var socket = "unix://" + dir.resolve("socket");
        try (var _ = startService("--listen-client-urls=http://127.0.0.1:0," + socket);
                var registry = registry(socket)) {
            registry.register(A);

            assertThat(registry.list().registrations()).containsExactly(A);
        }
    }

    @Test
    void theServersCertificateIsVerifiedUnlessThatIsTurnedOff() throws Exception {
        var ca = new TestCa(dir, "ca");
        var keyPair = ca.sign("any", TestCa.CertificateSpec.of("any", "IP:127.0.0.1"));
        var caFlag = "--discovery-cacert=" + ca.file();
        var otherCaFlag = "--discovery-cacert=" + new TestCa(dir, "other").file();
        try (var service = startService(
                        "--listen-client-urls=https://127.0.0.1:0",
                        "--cert-file=" + keyPair.certificate(),
                        "--key-file=" + keyPair.key());
                var verifyingRegistry = registry(endpoint(service), caFlag);
                var skipVerifyRegistry = registry(endpoint(service), "--discovery-insecure-skip-tls-verify");
                var wrongHostRegistry =
                        registry("localhost:" + service.address().getPort(), caFlag);
                var wrongCaRegistry = registry(endpoint(service), otherCaFlag)) {
            verifyingRegistry.register(A);

            assertThat(skipVerifyRegistry.list().registrations()).containsExactly(A);
            assertThatThrownBy(wrongHostRegistry::list).isInstanceOf(UnavailableException.class);
            assertThatThrownBy(wrongCaRegistry::list)
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("unknown authority");
        }
    }

    @Test
    void theSchemeHttpOverridesTheTlsFlags() throws Exception {
        try (var service = startService();
                var registry = registry("http://" + endpoint(service), "--discovery-insecure-transport=false")) {
            assertThat(registry.list().registrations()).isEmpty();
        }
    }

    @Test
    void theTokenIsRenewedWhenTheServiceRejectsIt() throws Exception {
        try (var service = startService("--bcrypt-cost=4");
                var registry = registry(endpoint(service), "--discovery-user=root", "--discovery-password=secret");
                var anonymous = registry(endpoint(service))) {
            long startRevision = registry.list().revision();

            var auth = AuthGrpc.newBlockingStub(service.channel());
            var _ = auth.userAdd(userAddRequest("root", "secret"));
            var _ = auth.userGrantRole(grantRoleRequest("root", "root"));
            var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
            registry.register(A);
            registry.awaitChange(startRevision);

            // A password change invalidates the user's tokens.
            var login = AuthenticateRequest.newBuilder().setName("root").setPassword("secret");
            var headers = new Metadata();
            headers.put(MetadataKeys.TOKEN, auth.authenticate(login.build()).getToken());
            var _ = auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .userChangePassword(changePasswordRequest("root", "secret"));

            assertThat(registry.list().registrations()).containsExactly(A);
            assertThatThrownBy(anonymous::list).isExactlyInstanceOf(IOException.class);
            assertThatThrownBy(() -> anonymous.awaitChange(startRevision)).isExactlyInstanceOf(IOException.class);
        }
    }
}
