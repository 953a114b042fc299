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
import dev.cetera.rpc.concurrency.InProcessClient.Outcome;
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

    private final InProcessClient calls;
    private final ByteString name;
    private final ServerCallStreamObserver<LeaderResponse> observer;

    @GuardedBy("this")
    private @Nullable Watch watch;

    /// Whether the watch is paused until the client is ready.
    @GuardedBy("this")
    private boolean behind;

    @GuardedBy("this")
    private boolean over;

    LeaderObserver(InProcessClient calls, ByteString name, ServerCallStreamObserver<LeaderResponse> observer) {
        this.calls = calls;
        this.name = name;
        this.observer = observer;
        observer.setOnCancelHandler(this::stop);
        observer.setOnReadyHandler(this::ready);
    }

    void begin() {
        look();
    }

    private void look() {
        calls.range(QueueKeys.first(name), new Outcome<>(this::looked, this::end));
    }

    private void looked(RangeResponse found) {
        if (found.getKvsCount() == 0) {
            var prefix = QueueKeys.prefix(name);
            var what = WatchCreateRequest.newBuilder()
                    .setKey(prefix)
                    .setRangeEnd(QueueKeys.end(prefix))
                    .setStartRevision(found.getHeader().getRevision());
            watch(what, this::someoneCame);
        } else {
            follow(found.getHeader(), found.getKvs(0));
        }
    }

    /// Sends a leader to the client and starts watching its key.
    private void follow(ResponseHeader header, KeyValue leader) {
        tell(header, leader);
        var what = WatchCreateRequest.newBuilder().setKey(leader.getKey()).setStartRevision(header.getRevision() + 1);
        watch(what, this::leaderChanged);
    }

    private void watch(WatchCreateRequest.Builder what, Consumer<WatchResponse> responses) {
        var begun = calls.watch(what, responses, this::end);
        boolean late;
        synchronized (this) {
            late = over;
            watch = begun;
        }
        if (late) {
            begun.stop();
        } else {
            next();
        }
    }

    private void someoneCame(WatchResponse response) {
        for (var event : response.getEventsList()) {
            if (event.getType() == EventType.PUT) {
                unwatch();
                var header = response.getHeader().toBuilder()
                        .setRevision(event.getKv().getModRevision())
                        .build();
                follow(header, event.getKv());
                return;
            }
        }
        next();
    }

    private void leaderChanged(WatchResponse response) {
        for (var event : response.getEventsList()) {
            if (event.getType() == EventType.DELETE) {
                unwatch();
                look();
                return;
            }
            tell(response.getHeader(), event.getKv());
        }
        next();
    }

    private void tell(ResponseHeader header, KeyValue leader) {
        if (!observer.isCancelled()) {
            observer.onNext(
                    LeaderResponse.newBuilder().setHeader(header).setKv(leader).build());
        }
    }

    /// Requests the next watch response, now or when the client is ready.
    private void next() {
        Watch on;
        synchronized (this) {
            behind = !observer.isReady();
            on = behind ? null : watch;
        }
        if (on != null) {
            on.next();
        }
    }

    private void ready() {
        Watch on;
        synchronized (this) {
            on = behind ? watch : null;
            behind = false;
        }
        if (on != null) {
            on.next();
        }
    }

    private void unwatch() {
        Watch stopped;
        synchronized (this) {
            stopped = watch;
            watch = null;
        }
        if (stopped != null) {
            stopped.stop();
        }
    }

    private void stop() {
        synchronized (this) {
            over = true;
        }
        unwatch();
    }

    private void end(Status why) {
        synchronized (this) {
            if (over) {
                return;
            }
            over = true;
        }
        if (NO_LEADER.equals(why.getDescription())) {
            observer.onError(why.asRuntimeException());
        } else {
            observer.onCompleted();
        }
    }
}
