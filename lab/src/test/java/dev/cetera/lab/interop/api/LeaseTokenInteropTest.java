package dev.cetera.lab.interop.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.api.v3lockpb.LockGrpc;
import dev.cetera.api.v3lockpb.LockRequest;
import dev.cetera.client.Client;
import dev.cetera.client.concurrency.Session;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.ClusterTls;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Processes;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.cluster.ReferencePrograms;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Which credentials renew a lease at release 3.7, and that clients keep their leases under that rule.
@Tag("interop")
class LeaseTokenInteropTest {
    private static final String RENEWED = "renewed";
    private static final String INVALID = Refusal.INVALID_TOKEN.text();
    private static final Duration LEASE_TTL = Duration.ofSeconds(20);

    @RegisterExtension
    final TestScope scope = new TestScope();

    /// A keep-alive stream for one lease.
    private record Renewals(BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call, long lease) {
        static Renewals open(Channel channel, @Nullable String token, long lease) {
            return new Renewals(
                    ClientCalls.blockingBidiStreamingCall(
                            withToken(channel, token), LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT),
                    lease);
        }

        /// Returns [#RENEWED], or the error.
        String next() throws InterruptedException {
            try {
                call.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
                return call.read().getTTL() > 0 ? RENEWED : "expired";
            } catch (StatusException e) {
                return String.valueOf(e.getStatus().getDescription());
            }
        }
    }

    private static Program at37(String program) {
        return program.equals("cetera") ? Program.underTest().withDefaultRelease() : Program.named(program);
    }

    private String jwtFlag(int ttlSeconds) throws IOException {
        var key = Files.writeString(scope.directory().resolve("jwt.key"), "0123456789abcdef".repeat(2));
        return "--auth-token=jwt,sign-method=HS256,ttl=" + ttlSeconds + "s,priv-key=" + key;
    }

    private static String login(Channel channel, String user) {
        var request = AuthenticateRequest.newBuilder().setName(user).setPassword("pw");
        return AuthGrpc.newBlockingStub(channel).authenticate(request.build()).getToken();
    }

    private static void enableAuth(Ceteractl ctl) {
        for (var command : List.of(
                "user add root:pw",
                "user grant-role root root",
                "user add app:pw",
                "role add app",
                "role grant-permission --prefix app readwrite app/",
                "user grant-role app app",
                "auth enable")) {
            ctl.runOk(command);
        }
    }

    /// Returns the ID of a new lease, with a key that the user `app` may write.
    private static String grant(Ceteractl ctl, long ttlSeconds) {
        var id = ctl.runOk("--user=app:pw lease grant " + ttlSeconds).split(" ", -1)[1];
        ctl.runOk("--user=app:pw put app/" + id + " value --lease=" + id);
        return id;
    }

    @ParameterizedTest
    @Variants(eachChange = "cetera", daily = "etcd-3.7")
    void eachRenewalNeedsATokenThatIsValidThen(String program) throws Exception {
        var tls = ClusterTls.generateEc(Files.createDirectory(scope.directory().resolve("tls")));
        var cluster = scope.closing(Cluster.withTls(tls, scope.directory(), 2, "--bcrypt-cost=4", jwtFlag(5)));
        cluster.start(Collections.nCopies(2, at37(program)));
        var leader = cluster.leader();
        var follower = cluster.membersExcept(leader).getFirst();
        var ctl = Ceteractl.forMember(follower)
                .withFlags("--cacert=" + tls.caFile(), "--cert=" + tls.certificate(), "--key=" + tls.key());
        ctl.runOk("user add training --no-password"); // the certificate's common name
        var channel = cluster.connection(follower).channel();
        var early = Renewals.open(channel, null, 1);
        assertThat(early.next()).isEqualTo("expired");
        enableAuth(ctl);
        long lease = Long.parseUnsignedLong(grant(ctl, 600), 16);
        assertThat(early.next())
                .as("a stream from before authentication has its name")
                .isEqualTo("expired");

        assertThat(Renewals.open(channel, null, lease).next()).isEqualTo(Refusal.PERMISSION_DENIED.text());
        var rootToken = login(channel, "root");
        var ofRoot = Renewals.open(channel, rootToken, lease);
        var ofApp = Renewals.open(channel, login(channel, "app"), lease);
        assertThat(List.of(ofRoot.next(), ofApp.next())).containsOnly(RENEWED);
        var grant = AuthUserGrantRoleRequest.newBuilder().setUser("training").setRole("app");
        var _ = AuthGrpc.newBlockingStub(withToken(channel, rootToken)).userGrantRole(grant.build());
        assertThat(ofRoot.next()).isEqualTo(RENEWED);
        assertThat(ofApp.next()).isEqualTo("etcdserver: revision of auth store is old");
        assertThat(Renewals.open(channel, null, lease).next()).isEqualTo(RENEWED);

        for (var member : cluster.members()) {
            assertThat(Renewals.open(cluster.connection(member).channel(), "invented", lease)
                            .next())
                    .isEqualTo(INVALID);
        }
        cluster.eventually(
                "the token expires in its stream", () -> ofRoot.next().equals(INVALID));
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    @Tag("release")
    void clientsKeepTheirLeasesThroughAFailoverAndRestarts(String tokenType) throws Exception {
        var tokenFlag = tokenType.equals("jwt") ? jwtFlag(4) : "--auth-token=simple";
        var cluster = scope.closing(Cluster.of(scope.directory(), 3, "--bcrypt-cost=4", tokenFlag));
        var program = at37("cetera");
        cluster.start(Collections.nCopies(3, program));
        var firstLeader = cluster.leader();
        var ctl = Ceteractl.forMember(cluster.member(0));
        enableAuth(ctl);
        var direct = String.join(
                ",", cluster.members().stream().map(Member::endpoint).toList());
        var processes = scope.closing(new Processes(scope.directory()));
        var proxy = scope.closing(Member.create(scope.directory(), "proxy")); // only for its port
        proxy.releasePorts();
        processes.start(
                "proxy",
                program.withFlags("grpc-proxy", "start", "--endpoints=" + direct, "--advertise-client-url=")
                        .withFlags("--listen-addr=127.0.0.1:" + proxy.advertisedClientPort()));
        Processes.awaitListening("proxy", proxy.advertisedClientPort());

        var etcdctl =
                Program.named(ReferencePrograms.path("etcdctl-3.7", "etcdctl").toString());
        var ceteractl = new Program(
                "ceteractl",
                List.of(Program.repository().resolve("bin/ceteractl").toString()),
                program.environment());
        var sessions = new ArrayList<Session>();
        var holders = new ArrayList<Process>();
        for (var endpoints : List.of(direct, proxy.advertisedEndpoint())) {
            var client = Client.builder().endpoints(endpoints.split(",", -1)).login("app", "pw");
            var session = Session.open(scope.closing(client.connect()), LEASE_TTL);
            sessions.add(session);
            // A lock of the server's own service.
            var lock = LockRequest.newBuilder()
                    .setName(ByteString.copyFromUtf8("app/served" + sessions.size()))
                    .setLease(session.leaseId());
            var channel = cluster.connection(cluster.member(0)).channel();
            var _ = LockGrpc.newBlockingStub(withToken(channel, login(channel, "app")))
                    .lock(lock.build());
            for (var tool : List.of(etcdctl, ceteractl)) {
                var user = tool.withFlags("--endpoints=" + endpoints, "--user=app:pw", "--dial-timeout=30s");
                var name = "holder" + holders.size();
                holders.add(startHolder(
                        processes,
                        name + "-lease",
                        user.withFlags("lease", "keep-alive", grant(ctl, LEASE_TTL.toSeconds()))));
                holders.add(startHolder(
                        processes,
                        name + "-lock",
                        user.withFlags("lock", "--ttl=" + LEASE_TTL.toSeconds(), "app/" + name)));
            }
        }
        var listKeys = "--user=app:pw get --prefix app/ --keys-only";
        var keys = ctl.runOk(listKeys);
        assertThat(keys.lines().filter(line -> !line.isEmpty())).hasSize(10);
        var proxied = scope.closing(new RawConnection(proxy)).channel();
        assertThat(Renewals.open(proxied, "invented", sessions.getLast().leaseId())
                        .next())
                .isEqualTo(INVALID);

        firstLeader.kill();
        cluster.membersExcept(firstLeader).forEach(member -> member.awaitHealthy(Cluster.WAIT_TIMEOUT));
        firstLeader.start(program);
        for (var member : cluster.membersExcept(firstLeader)) {
            member.terminate();
            member.start(program);
        }

        // A new leader extends all leases, so only one that is granted now shows when they would have ended.
        var unrenewed = grant(ctl, LEASE_TTL.toSeconds() + 5);
        cluster.eventually(
                "a lease without renewals expires", () -> !ctl.runOk(listKeys).contains(unrenewed));
        assertThat(ctl.runOk(listKeys)).isEqualTo(keys);
        assertThat(sessions).allMatch(Session::isAlive);
        assertThat(holders).allMatch(Process::isAlive);
    }

    /// Starts a command, and waits until it prints its lock or its first renewal.
    private Process startHolder(Processes processes, String name, Program command) throws IOException {
        var output = scope.directory().resolve(name + ".out");
        var process = processes.start(name, command, Redirect.to(output.toFile()));
        Await.await(name + " holds its lease", Cluster.WAIT_TIMEOUT, () -> Files.size(output) > 0);
        return process;
    }

    private static Channel withToken(Channel channel, @Nullable String token) {
        var headers = new Metadata();
        if (token != null) {
            headers.put(MetadataKeys.TOKEN, token);
        }
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }
}
