package dev.cetera.rpc.concurrency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.KVGrpc;
import dev.cetera.api.etcdserverpb.RangeRequest;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.v3electionpb.ElectionGrpc;
import dev.cetera.api.v3electionpb.LeaderRequest;
import dev.cetera.rpc.InProcessChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests `Observe` against a KV service without a leader.
final class LeaderObserverTest {
    private static final Metadata.Key<String> HAS_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final InProcessChannel elections = new InProcessChannel();

    LeaderObserverTest() {
        var kvService = new KVGrpc.KVImplBase() {
            @Override
            public void range(RangeRequest request, StreamObserver<RangeResponse> responseObserver) {
                responseObserver.onError(Status.UNAVAILABLE.asRuntimeException());
            }
        };
        var store = new InProcessChannel();
        store.serve(new ListHandlerRegistry(List.of(ServerInterceptors.intercept(kvService, new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                if (headers.containsKey(HAS_LEADER)) {
                    call.close(Refusal.NO_LEADER.status(), new Metadata());
                    return new ServerCall.Listener<>() {};
                }
                return next.startCall(call, headers);
            }
        }))));
        elections.serve(new ListHandlerRegistry(ConcurrencyServices.definitions(store)));
    }

    private ElectionGrpc.ElectionBlockingStub client() {
        return ElectionGrpc.newBlockingStub(elections.channel());
    }

    private static LeaderRequest election() {
        return LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("e")).build();
    }

    @Test
    void observeWithRequireLeaderFailsWithNoLeader() {
        var requireLeaderHeaders = new Metadata();
        requireLeaderHeaders.put(HAS_LEADER, "true");
        var responses = client().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(requireLeaderHeaders))
                .observe(election());
        var error = catchThrowableOfType(StatusRuntimeException.class, responses::hasNext);
        assertThat(error.getStatus().getDescription()).isEqualTo("etcdserver: no leader");
    }

    @Test
    void otherFailuresEndTheObserveStreamWithoutAnError() {
        assertThat(client().observe(election()).hasNext()).isFalse();
    }
}
