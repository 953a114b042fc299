package dev.cetera.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cetera.api.authpb.Permission;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.AuthRoleGetRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGetResponse;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cetera.api.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// `role grant-permission` at a member that keeps every earlier grant.
class GrantPermissionTest {
    private static final CommandResult UPDATED = new CommandResult(0, "Role shop updated\n", "");

    private final List<Permission> permissions = new CopyOnWriteArrayList<>();
    private volatile boolean failsToRead;
    private final Server member = NettyServerBuilder.forAddress(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new AuthGrpc.AuthImplBase() {
                @Override
                public void roleGrantPermission(
                        AuthRoleGrantPermissionRequest request, StreamObserver<AuthRoleGrantPermissionResponse> out) {
                    permissions.add(request.getPerm());
                    out.onNext(AuthRoleGrantPermissionResponse.getDefaultInstance());
                    out.onCompleted();
                }

                @Override
                public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> out) {
                    if (failsToRead) {
                        out.onError(Status.INTERNAL.withDescription("no read").asException());
                        return;
                    }
                    out.onNext(AuthRoleGetResponse.newBuilder()
                            .addAllPerm(permissions)
                            .build());
                    out.onCompleted();
                }
            })
            .build()
            .start();
    private final String endpoint = "127.0.0.1:" + member.getPort();

    GrantPermissionTest() throws IOException {}

    @AfterEach
    void stopMember() {
        member.shutdownNow();
    }

    private CommandResult grant(String arguments) {
        var line = "role grant-permission --command-timeout=1m --endpoints=" + endpoint + " shop " + arguments;
        return CommandResult.runCtl(Map.of(), line.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource({"readwrite, read, writing", "readwrite, write, reading", "write, read, writing", "read, write, reading"
    })
    void aGrantFailsIfAnEarlierOneAllowsMore(String earlier, String later, String excess) {
        assertThat(grant(earlier + " /shop/ --prefix")).isEqualTo(UPDATED);

        var result = grant(later + " /shop/ --prefix");

        assertThat(result.code()).isOne();
        assertThat(result.out()).isEmpty();
        assertThat(result.err())
                .contains("still allows " + excess)
                .endsWith(": ceteractl role revoke-permission --endpoints=" + endpoint + " --prefix shop /shop/\n");
    }

    @ParameterizedTest
    @CsvSource({
        "read a, read a",
        "write a, write a",
        "read a, readwrite a",
        "readwrite a --prefix, read a",
        "readwrite a c, read b c"
    })
    void aRepeatedOrWiderGrantAndOneOfAnotherRangeSucceed(String earlier, String later) {
        assertThat(grant(earlier)).isEqualTo(UPDATED);
        assertThat(grant(later)).isEqualTo(UPDATED);
    }

    @Test
    void theRemedyKeepsEveryByteOfTheKeys() {
        var range = " -- -it's$HOME z\n\udcff";
        assertThat(grant("readwrite" + range)).isEqualTo(UPDATED);

        assertThat(grant("read" + range).err()).endsWith(" -- shop '-it'\\''s$HOME' $'z\\012\\377'\n");
    }

    @Test
    void aFailedReadLeavesTheGrantASuccessAndSaysWhatIsUnknown() {
        failsToRead = true;

        var result = grant("read a");

        assertThat(result.code()).isZero();
        assertThat(result.out()).isEqualTo(UPDATED.out());
        assertThat(result.err())
                .startsWith("Warning: ")
                .contains("no read", "role get")
                .doesNotContain("revoke");
        assertThat(permissions).map(Permission::getKey).containsExactly(ByteString.copyFromUtf8("a"));
        assertThat(grant("readwrite a")).as("needs no read").isEqualTo(UPDATED);
    }
}
