package dev.cetera.lab.interop.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthenticateRequest;
import dev.cetera.client.Client;
import dev.cetera.lab.cluster.Cluster;
import dev.cetera.lab.cluster.Member;
import dev.cetera.lab.cluster.Program;
import dev.cetera.lab.cluster.RawConnection;
import dev.cetera.lab.interop.CommandLines;
import dev.cetera.lab.interop.CommandLines.Line;
import dev.cetera.testkit.TestScope;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Users without a password, created in Go etcd by our clients. etcd 3.3 does not know that option.
@Tag("interop")
class NoPasswordInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @ParameterizedTest
    @ValueSource(strings = {"3.3", "3.4", "3.5", "3.6", "3.7"})
    void userWithoutPasswordCannotLogInWithAnEmptyOne(String release) throws Exception {
        var member = scope.closing(Member.create(scope.directory(), "a")).start(Program.etcd(release));
        var client = Client.builder().endpoints(member.endpoint()).timeout(Cluster.WAIT_TIMEOUT);
        var auth = scope.closing(client.connect()).auth();
        auth.addUserWithoutPassword("by-client");
        var result = new CommandLines(member.endpoint(), scope.directory())
                .ceteractl(Line.of("user add by-ceteractl --no-password"));
        assertThat(result.code()).as(result.err()).isZero();
        auth.addUser("root", "secret");
        auth.addRole("root");
        auth.grantRole("root", "root");
        auth.enable();

        var authStub = AuthGrpc.newBlockingStub(
                scope.closing(new RawConnection(member)).channel());
        for (var name : List.of("by-client", "by-ceteractl")) {
            var login = AuthenticateRequest.newBuilder().setName(name).build();
            assertThatThrownBy(() -> authStub.authenticate(login))
                    .hasMessageContaining(release.equals("3.3") ? "invalid user ID or password" : "no password user");
        }
    }
}
