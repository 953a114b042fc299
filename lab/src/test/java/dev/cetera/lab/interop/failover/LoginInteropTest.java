package dev.cetera.lab.interop.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.interop.Ceteractl;
import dev.cetera.lab.tier.Variants;
import dev.cetera.rpc.MetadataKeys;
import dev.cetera.testkit.Await;
import dev.cetera.testkit.TestScope;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;

/// A client must not need a login during a fault, or be refused one after it, where it would not with etcd.
@Tag("interop")
class LoginInteropTest {
    private static final Duration TOKEN_TTL = Duration.ofSeconds(5);

    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @Variants(eachChange = "cetera", daily = "etcd-3.7")
    void aBurstOfLoginsSucceedsAndRenewalsKeepATokenValid(String program) throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "m1"))
                .start(Program.underTest(program), "--bcrypt-cost=5", "--auth-token-ttl=" + TOKEN_TTL.toSeconds());
        for (var command : List.of("user add root:pw", "user grant-role root root", "auth enable")) {
            Ceteractl.forMember(member).runOk(command);
        }
        var connection = scope.closing(new RawConnection(member));
        var auth = AuthGrpc.newFutureStub(connection.channel());
        var login = AuthenticateRequest.newBuilder()
                .setName("root")
                .setPassword("pw")
                .build();
        for (var response :
                Stream.generate(() -> auth.authenticate(login)).limit(300).toList()) {
            assertThat(response.get().getToken()).isNotEmpty();
        }

        var headers = new Metadata();
        headers.put(MetadataKeys.TOKEN, auth.authenticate(login).get().getToken());
        var channel =
                ClientInterceptors.intercept(connection.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
        var leases = LeaseGrpc.newBlockingStub(channel);
        var grant = LeaseGrantRequest.newBuilder().setTTL(60).build();
        var renewal = LeaseKeepAliveRequest.newBuilder()
                .setID(leases.leaseGrant(grant).getID())
                .build();
        var stream = ClientCalls.blockingBidiStreamingCall(
                channel, LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
        long end = System.nanoTime() + TOKEN_TTL.plusSeconds(2).toNanos();
        Await.await(
                "the token's TTL has passed",
                Cluster.WAIT_TIMEOUT,
                () -> stream.write(renewal) && stream.read().getTTL() > 0 && System.nanoTime() - end > 0);
        stream.cancel("done", null);
        assertThat(leases.leaseGrant(grant).getID()).isNotZero();
    }
}
