package dev.cetera.embed;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.cetera.rpc.GrpcRequests.deleteRangeRequest;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.DeleteRangeResponse;
import dev.cetera.api.etcdserverpb.PutRequest;
import dev.cetera.api.etcdserverpb.PutResponse;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.config.CommandLine;
import dev.cetera.config.CommandLine.Outcome;
import dev.cetera.metrics.Metrics;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.node.StreamedResponse;
import dev.cetera.node.spi.PeerClient;
import dev.cetera.node.spi.RaftTransport;
import dev.cetera.version.PresentedRelease;
import dev.cetera.version.Releases;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The key metrics and watch progress notifications of a real member.
final class DiskMemberTest {
    @TempDir
    private Path dir;

    /// A callback whose completion can be awaited.
    private static final class BlockingCallback<T> implements Callback<T> {
        private final CompletableFuture<T> future = new CompletableFuture<>();

        @Override
        public void onSuccess(T value) {
            future.complete(value);
        }

        @Override
        public void onError(Refusal error) {
            future.completeExceptionally(new AssertionError(error));
        }

        void await() throws Exception {
            var _ = future.get(30, TimeUnit.SECONDS);
        }
    }

    private static void put(Node node, String key) throws Exception {
        var callback = new BlockingCallback<PutResponse>();
        node.put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).build(), callback);
        callback.await();
    }

    @Test
    void mvccMetricsCountKeysPutsAndDeletes() throws Exception {
        var config = ((Outcome.Run) CommandLine.read(List.of("--data-dir=" + dir), Map.of())).config();
        var metrics = new Metrics(Metrics.Detail.BASIC);
        var member = DiskMember.start(
                config,
                metrics,
                new NodeFactory.PeerAccess(RaftTransport.NONE, PeerClient.NONE, new PresentedRelease(Releases.OLDEST)),
                _ -> {});
        try {
            member.ready().get(60, TimeUnit.SECONDS);
            var node = member.node();
            put(node, "a");
            put(node, "b");
            assertThat(metrics.mvcc.keys.value()).isEqualTo(2);
            put(node, "b");
            put(node, "c");
            assertThat(metrics.mvcc.keys.value()).isEqualTo(3);
            var deleteCallback = new BlockingCallback<StreamedResponse<DeleteRangeResponse>>();
            node.deleteRange(deleteRangeRequest(copyFromUtf8("a"), copyFromUtf8("c")), deleteCallback);
            deleteCallback.await();
            assertThat(metrics.mvcc.keys.value()).isEqualTo(1);
            assertThat(metrics.mvcc.puts.value()).isEqualTo(4);
            assertThat(metrics.mvcc.putBytes.value()).isEqualTo(4);
            assertThat(metrics.mvcc.deletes.value()).isEqualTo(2);
        } finally {
            member.close();
        }
    }

    @Test
    void idleWatchGetsProgressNotificationAtTheConfiguredInterval() throws Exception {
        try (var member = new RunningMember(dir, "--watch-progress-notify-interval=100ms")) {
            var progress = new CompletableFuture<WatchResponse>();
            var requests = WatchGrpc.newStub(member.channel()).watch(new StreamObserver<>() {
                @Override
                public void onNext(WatchResponse response) {
                    if (!response.getCreated()) {
                        progress.complete(response);
                    }
                }

                @Override
                public void onError(Throwable error) {
                    progress.completeExceptionally(error);
                }

                @Override
                public void onCompleted() {}
            });
            var create =
                    WatchCreateRequest.newBuilder().setKey(copyFromUtf8("a")).setProgressNotify(true);
            requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
            var notification = progress.get(30, TimeUnit.SECONDS);
            assertThat(notification.getEventsList()).isEmpty();
            assertThat(notification.getCanceled()).isFalse();
        }
    }
}
