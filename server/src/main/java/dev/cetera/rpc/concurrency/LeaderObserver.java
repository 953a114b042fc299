package dev.cetera.rpc.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.RangeResponse;
import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event.EventType;
import dev.cetera.api.mvccpb.KeyValue;
import dev.cetera.api.v3electionpb.LeaderResponse;
import dev.cetera.rpc.concurrency.InProcessClient.Callbacks;
import dev.cetera.rpc.concurrency.InProcessClient.Watch;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves one `Observe` call, which reports each leader and each value that it proclaims. It finds the current leader,
/// watches that key until it is deleted, and repeats; without a leader it watches for the first candidate. Further
/// events are requested only after the client has read the previous ones. As in etcd, a failure ends the stream without
/// an error, except that a client that requires a cluster leader receives the no-leader error.
///
/// Guarded by its own lock, because the client may cancel or become ready at any time. Its own steps run sequentially.
final class LeaderObserver {
    private static final String NO_LEADER = Refusal.NO_LEADER.text();

    private final InProcessClient client;
    private final ByteString name;
    private final ServerCallStreamObserver<LeaderResponse> observer;

    @GuardedBy("this")
    private @Nullable Watch watch;

    /// Whether the watch is paused until the client is ready.
    @GuardedBy("this")
    private boolean paused;

    @GuardedBy("this")
    private boolean finished;

    LeaderObserver(InProcessClient client, ByteString name, ServerCallStreamObserver<LeaderResponse> observer) {
        this.client = client;
        this.name = name;
        this.observer = observer;
        observer.setOnCancelHandler(this::stop);
        observer.setOnReadyHandler(this::onReady);
    }

    void begin() {
        findLeader();
    }

    private void findLeader() {
        client.range(QueueKeys.firstCreated(name), new Callbacks<>(this::onLeaderLookup, this::end));
    }

    private void onLeaderLookup(RangeResponse response) {
        if (response.getKvsCount() == 0) {
            var prefix = QueueKeys.prefix(name);
            var request = WatchCreateRequest.newBuilder()
                    .setKey(prefix)
                    .setRangeEnd(QueueKeys.rangeEnd(prefix))
                    .setStartRevision(response.getHeader().getRevision());
            watch(request, this::onCandidateEvent);
        } else {
            followLeader(response.getHeader(), response.getKvs(0));
        }
    }

    /// Sends a leader to the client and starts watching its key.
    private void followLeader(ResponseHeader header, KeyValue leader) {
        sendLeader(header, leader);
        var request =
                WatchCreateRequest.newBuilder().setKey(leader.getKey()).setStartRevision(header.getRevision() + 1);
        watch(request, this::onLeaderEvent);
    }

    private void watch(WatchCreateRequest.Builder request, Consumer<WatchResponse> onResponse) {
        var newWatch = client.watch(request, onResponse, this::end);
        boolean alreadyFinished;
        synchronized (this) {
            alreadyFinished = finished;
            watch = newWatch;
        }
        if (alreadyFinished) {
            newWatch.stop();
        } else {
            requestNext();
        }
    }

    private void onCandidateEvent(WatchResponse response) {
        for (var event : response.getEventsList()) {
            if (event.getType() == EventType.PUT) {
                unwatch();
                var header = response.getHeader().toBuilder()
                        .setRevision(event.getKv().getModRevision())
                        .build();
                followLeader(header, event.getKv());
                return;
            }
        }
        requestNext();
    }

    private void onLeaderEvent(WatchResponse response) {
        for (var event : response.getEventsList()) {
            if (event.getType() == EventType.DELETE) {
                unwatch();
                findLeader();
                return;
            }
            sendLeader(response.getHeader(), event.getKv());
        }
        requestNext();
    }

    private void sendLeader(ResponseHeader header, KeyValue leader) {
        if (!observer.isCancelled()) {
            observer.onNext(
                    LeaderResponse.newBuilder().setHeader(header).setKv(leader).build());
        }
    }

    /// Requests the next watch response, now or when the client is ready.
    private void requestNext() {
        Watch activeWatch;
        synchronized (this) {
            paused = !observer.isReady();
            activeWatch = paused ? null : watch;
        }
        if (activeWatch != null) {
            activeWatch.requestNext();
        }
    }

    private void onReady() {
        Watch activeWatch;
        synchronized (this) {
            activeWatch = paused ? watch : null;
            paused = false;
        }
        if (activeWatch != null) {
            activeWatch.requestNext();
        }
    }

    private void unwatch() {
        Watch stoppedWatch;
        synchronized (this) {
            stoppedWatch = watch;
            watch = null;
        }
        if (stoppedWatch != null) {
            stoppedWatch.stop();
        }
    }

    private void stop() {
        synchronized (this) {
            finished = true;
        }
        unwatch();
    }

    private void end(Status status) {
        synchronized (this) {
            if (finished) {
                return;
            }
            finished = true;
        }
        if (NO_LEADER.equals(status.getDescription())) {
            observer.onError(status.asRuntimeException());
        } else {
            observer.onCompleted();
        }
    }
}
