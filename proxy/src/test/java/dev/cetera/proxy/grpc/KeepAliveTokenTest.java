package dev.cetera.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.AuthEnableRequest;
import dev.cetera.api.etcdserverpb.AuthGrpc;
import dev.cetera.api.etcdserverpb.LeaseGrantRequest;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.embed.RunningMember;
import dev.cetera.rpc.GrpcRequests;
import dev.cetera.rpc.MetadataKeys;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeepAliveTokenTest {
    @Test
    void anInventedTokenSharesNoRenewalAndEndsNoOtherStream(@TempDir Path dir) throws Exception {
        try (var member = new RunningMember(
                        dir, "--unsafe-no-fsync", "--initial-cluster-release=3.7", "--bcrypt-cost=4");
                var proxy = new RunningProxy(member.address())) {
            var _ = LeaseGrpc.newBlockingStub(member.channel())
                    .leaseGrant(
                            LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build());
            var auth = AuthGrpc.newBlockingStub(member.channel());
            var _ = auth.userAdd(GrpcRequests.userAddRequest("root", "pw"));
            var _ = auth.userGrantRole(GrpcRequests.grantRoleRequest("root", "root"));
            var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
            var token = auth.authenticate(GrpcRequests.authenticateRequest("root", "pw"))
                    .getToken();
            var renewal = LeaseKeepAliveRequest.newBuilder().setID(7).build();
            var holder = open(proxy.channel(), MetadataKeys.TOKEN, token);

            for (var key : List.of(MetadataKeys.TOKEN, MetadataKeys.AUTHORIZATION)) {
                for (var invented : List.of("invented", "x" + token)) {
                    var other = open(proxy.channel(), key, invented);
                    holder.write(renewal);
                    other.write(renewal);
                    holder.write(renewal);
                    assertThatThrownBy(other::read).hasMessageEndingWith(Refusal.INVALID_TOKEN.text());
                    assertThat(List.of(holder.read(), holder.read())).allMatch(response -> response.getTTL() == 600);
                }
            }
        }
    }

    private static BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> open(
            Channel channel, Metadata.Key<String> key, String token) {
        var headers = new Metadata();
        headers.put(key, token);
        return ClientCalls.blockingBidiStreamingCall(
                ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
                LeaseGrpc.getLeaseKeepAliveMethod(),
                CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS));
    }
}
