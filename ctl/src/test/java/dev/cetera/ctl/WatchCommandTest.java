package dev.cetera.ctl;

import static dev.cetera.ctl.CommandResult.runCtl;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// How `watch` ends after its cluster was replaced.
class WatchCommandTest {
    @ParameterizedTest
    @ValueSource(longs = {5, 15, 1_000_000_005})
    void watchEndsWithAnErrorInsteadOfResumingInAnotherHistory(long newRevision) throws IOException {
        var cluster = new ReplacedCluster(newRevision);
        var server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(cluster)
                .build()
                .start();
        try {
            var result = runCtl("watch", "k", "--endpoints=127.0.0.1:" + server.getPort());
            assertThat(result.code()).isEqualTo(5);
            assertThat(result.err()).startsWith("Error: ").contains("restored or replaced", "read the keys again");
            assertThat(cluster.startRevisions).containsExactly(0L, 11L);
        } finally {
            server.shutdownNow();
        }
    }

    /// Creates the first watch at revision 10, resumes it with another cluster ID, and rejects the next.
    private static final class ReplacedCluster extends WatchGrpc.WatchImplBase {
        final List<Long> startRevisions = new CopyOnWriteArrayList<>();
        private final long newRevision;

        ReplacedCluster(long newRevision) {
            this.newRevision = newRevision;
        }

        private static WatchResponse created(long clusterId, long revision) {
            return WatchResponse.newBuilder()
                    .setCreated(true)
                    .setHeader(
                            ResponseHeader.newBuilder().setClusterId(clusterId).setRevision(revision))
                    .build();
        }

        @Override
        public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> out) {
            return new StreamObserver<>() {
                @Override
                public void onNext(WatchRequest request) {
                    if (!request.hasCreateRequest()) {
                        return;
                    }
                    startRevisions.add(request.getCreateRequest().getStartRevision());
                    switch (startRevisions.size()) {
                        case 1 -> {
                            out.onNext(created(1, 10));
                            out.onCompleted();
                        }
                        case 2 -> out.onNext(created(2, newRevision));
                        default -> out.onError(Status.PERMISSION_DENIED.asException());
                    }
                }

                @Override
                public void onError(Throwable error) {}

                @Override
                public void onCompleted() {}
            };
        }
    }
}
