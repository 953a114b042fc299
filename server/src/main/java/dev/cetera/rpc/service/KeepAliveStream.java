package dev.cetera.rpc.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.node.Callback;
import dev.cetera.node.Node;
import dev.cetera.rpc.RequestParser;
import dev.cetera.rpc.call.ResponseHeaders;
import dev.cetera.rpc.interceptor.CallerContext;
import dev.cetera.rpc.interceptor.MetricsInterceptor;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Serves `LeaseKeepAlive` with one response per request, in order. A client renews all its leases on one stream, so
/// renewals run concurrently; otherwise later leases could expire while the first is pending. Clients also repeat
/// requests that get no prompt response, so a request waits for the previous one for the same lease. If the client
/// requires a leader, the stream ends after a long time without one, so that another member can renew the lease in
/// time. Thread-safe.
final class KeepAliveStream implements ServerCallHandler<InputStream, LeaseKeepAliveResponse> {
    /// Requests that are taken before the answer to the first of them has left. gRPC holds 4 KiB for each answer
    /// that a client doesn't read: all of them are as much as a client that watches may leave unread.
    static final int AT_ONCE = 16;

    private final Node node;
    private final ResponseHeaders headers;
    private final int limit;

    KeepAliveStream(Node node, int limit) {
        this.node = node;
        this.headers = new ResponseHeaders(node);
        this.limit = limit;
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(
            ServerCall<InputStream, LeaseKeepAliveResponse> call, Metadata metadata) {
        call.setOnReadyThreshold(1); // ready is who has taken everything
        call.request(AT_ONCE);
        var stream = new Stream(call, node.as(CallerContext.of(call)));
        if (MetricsInterceptor.needsLeader(metadata)) {
            node.whenLeaderless(stream.leaderless);
        }
        return stream;
    }

    /// Guarded by itself: requests come on the event loop, answers from anywhere.
    private final class Stream extends ServerCall.Listener<InputStream> {
        private final ServerCall<InputStream, LeaseKeepAliveResponse> call;
        /// As the caller may use it.
        private final Node view;
        private final Runnable leaderless = this::endWithoutLeader;

        /// Requests whose answers have not been sent, in order. The first of each lease that the node has not
        /// answered is with the node, the others are not. Small at first, since most clients have one lease.
        @GuardedBy("this")
        private final Queue<Renewal> waiting = new ArrayDeque<>(1);

        /// Answers for which no further requests have been taken: that is done when all have left.
        @GuardedBy("this")
        private int sent;

        @GuardedBy("this")
        private boolean noMoreRequests;

        @GuardedBy("this")
        private boolean answered;

        @GuardedBy("this")
        private boolean closed;

        Stream(ServerCall<InputStream, LeaseKeepAliveResponse> call, Node view) {
            this.call = call;
            this.view = view;
        }

        /// A request, and what the node says to it. Guarded by its stream.
        private final class Renewal implements Callback<LeaseKeepAliveResponse> {
            final long lease;

            @Nullable
            LeaseKeepAliveResponse answer;

            @Nullable
            Refusal refusal;

            Renewal(long lease) {
                this.lease = lease;
            }

            boolean isOver() {
                return answer != null || refusal != null;
            }

            @Override
            public void done(LeaseKeepAliveResponse value) {
                end(this, value, null);
            }

            @Override
            public void refused(Refusal why) {
                end(this, null, why);
            }
        }

        @Override
        public void onMessage(InputStream message) {
            Renewal renewal;
            synchronized (this) {
                if (closed) {
                    return;
                }
                try {
                    var request = RequestParser.parse(message, LeaseKeepAliveRequest.parser(), limit);
                    renewal = new Renewal(request.getID());
                } catch (StatusException unreadable) {
                    close(unreadable.getStatus());
                    return;
                }
                boolean first = unanswered(renewal.lease) == null;
                waiting.add(renewal);
                if (!first) {
                    return;
                }
            }
            view.leaseRenew(renewal.lease, renewal);
        }

        /// The first request for a lease that the node has not answered.
        @GuardedBy("this")
        private @Nullable Renewal unanswered(long lease) {
            for (var renewal : waiting) {
                if (renewal.lease == lease && !renewal.isOver()) {
                    return renewal;
                }
            }
            return null;
        }

        /// The node has answered or refused; the other one is null.
        private void end(Renewal renewal, @Nullable LeaseKeepAliveResponse answer, @Nullable Refusal refusal) {
            Renewal next;
            synchronized (this) {
                if (closed) {
                    return;
                }
                renewal.answer = answer;
                renewal.refusal = refusal;
                next = unanswered(renewal.lease); // before the client hears of it and may send one more
                sendInOrder();
            }
            if (next != null) {
                view.leaseRenew(next.lease, next);
            }
            goOn();
        }

        /// Sends the answers that are there, up to the first that is not. A refusal ends the stream in its turn.
        @GuardedBy("this")
        private void sendInOrder() {
            while (!closed && !waiting.isEmpty() && waiting.element().isOver()) {
                var first = waiting.remove();
                if (first.answer != null) {
                    send(first.answer);
                } else if (first.refusal != null) {
                    close(first.refusal.status());
                }
            }
            if (noMoreRequests && waiting.isEmpty()) {
                close(Status.OK);
            }
        }

        @GuardedBy("this")
        private void send(LeaseKeepAliveResponse value) {
            if (!answered) {
                answered = true;
                call.sendHeaders(new Metadata());
            }
            sent++;
            call.sendMessage(value.toBuilder()
                    .setHeader(headers.complete(value.getHeader()))
                    .build());
        }

        @Override
        public void onReady() {
            goOn();
        }

        /// Asks for more requests, which may come from within, and so not under the lock.
        private void goOn() {
            int more;
            synchronized (this) {
                if (sent == 0 || !call.isReady()) {
                    return;
                }
                more = sent;
                sent = 0;
            }
            call.request(more);
        }

        private synchronized void endWithoutLeader() {
            close(Refusal.NO_LEADER.status());
        }

        @Override
        public synchronized void onHalfClose() {
            noMoreRequests = true;
            sendInOrder();
        }

        @Override
        public synchronized void onCancel() {
            closed = true;
            node.notWhenLeaderless(leaderless);
        }

        @GuardedBy("this")
        private void close(Status status) {
            if (!closed) {
                closed = true;
                node.notWhenLeaderless(leaderless);
                call.close(status, new Metadata());
            }
        }
    }
}
