package dev.cetera.rpc.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cetera.api.Refusal;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.node.Availability;
import dev.cetera.node.Callback;
import dev.cetera.node.Caller;
import dev.cetera.node.Node;
import dev.cetera.rpc.Redirection;
import dev.cetera.rpc.RequestParser;
import dev.cetera.rpc.call.ClientRequest;
import dev.cetera.rpc.call.RequestInterceptor;
import dev.cetera.rpc.call.ResponseHeaders;
import dev.cetera.rpc.interceptor.CallCredential;
import dev.cetera.rpc.interceptor.CallerContext;
import dev.cetera.version.Feature;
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
/// time.
///
/// From release 3.7 the caller is identified for each renewal, as in etcd, so a stream ends once its token has
/// expired. Below that, the caller is the one who opened the stream. Thread-safe.
final class KeepAliveStream implements ServerCallHandler<InputStream, LeaseKeepAliveResponse> {
    /// The maximum number of requests accepted ahead of unsent responses. grpc-java holds 4 KiB per unread
    /// response, so the total equals the buffer limit of a watch client.
    static final int MAX_IN_FLIGHT = 16;

    private final Node node;
    private final ResponseHeaders headers;
    private final int maxRequestBytes;
    private final RequestInterceptor interceptor;

    KeepAliveStream(Node node, int maxRequestBytes, RequestInterceptor interceptor) {
        this.interceptor = interceptor;
        this.node = node;
        this.headers = new ResponseHeaders(node);
        this.maxRequestBytes = maxRequestBytes;
    }

    @Override
    public ServerCall.Listener<InputStream> startCall(
            ServerCall<InputStream, LeaseKeepAliveResponse> call, Metadata metadata) {
        call.setOnReadyThreshold(1); // ready only when all responses have been written
        call.request(MAX_IN_FLIGHT);
        var stream = new Stream(call);
        if (Redirection.requiresLeader(metadata)) {
            node.addNoLeaderListener(stream.noLeaderListener);
        }
        if (Redirection.isRetried(metadata)) {
            node.availability().addListener(stream.availabilityListener);
        } else if (Redirection.requiresLeader(metadata) && !node.hasLeader()) {
            // At once, as in etcd: jetcd has time for only a few attempts at its endpoints before a lease expires.
            stream.endWithoutLeader();
        }
        return stream;
    }

    /// One keep-alive stream. Guarded by its own lock, because requests arrive on the event loop and results on any
    /// thread.
    private final class Stream extends ServerCall.Listener<InputStream> {
        private final ServerCall<InputStream, LeaseKeepAliveResponse> call;
        private final CallCredential credential;
        private final Runnable noLeaderListener = this::endWithoutLeader;
        private final Runnable availabilityListener = this::redirectIfUnavailable;

        /// The requests whose responses have not been sent, in order. Only the first incomplete request of each
        /// lease has been submitted to the node. The initial capacity is small, because most clients have one
        /// lease.
        @GuardedBy("this")
        private final Queue<Renewal> pendingRenewals = new ArrayDeque<>(1);

        /// The number of responses sent since more requests were last requested, which happens once all
        /// responses are written.
        @GuardedBy("this")
        private int sentCount;

        /// The caller of the last renewal, or at the start of the stream.
        private volatile Caller lastCaller;

        @GuardedBy("this")
        private boolean halfClosed;

        @GuardedBy("this")
        private boolean headersSent;

        @GuardedBy("this")
        private boolean closed;

        Stream(ServerCall<InputStream, LeaseKeepAliveResponse> call) {
            this.call = call;
            this.credential = CallerContext.credential(call);
            this.lastCaller = CallerContext.of(call);
        }

        /// One renewal request and its result. Guarded by the lock of its stream.
        private final class Renewal {
            final long lease;

            @Nullable
            LeaseKeepAliveResponse response;

            @Nullable
            Refusal refusal;

            boolean isChecked;

            /// Whether the token could not be checked at once, and has not been found valid since.
            boolean awaitsToken;

            Renewal(long lease) {
                this.lease = lease;
            }

            boolean isComplete() {
                return response != null || refusal != null;
            }

            /// Returns the callback that reports the result as a request of `caller`.
            Callback<LeaseKeepAliveResponse> callback(Caller caller) {
                var message = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
                var request = new ClientRequest(interceptor, call, new Metadata(), caller, message);
                return new Callback<>() {
                    @Override
                    public void onSuccess(LeaseKeepAliveResponse value) {
                        request.complete(Status.OK, value);
                        completeRenewal(Renewal.this, value, null);
                    }

                    @Override
                    public void onError(Refusal error) {
                        request.complete(error.status(), null);
                        completeRenewal(Renewal.this, null, error);
                    }
                };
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
                    var request = RequestParser.parse(message, LeaseKeepAliveRequest.parser(), maxRequestBytes);
                    renewal = new Renewal(request.getID());
                } catch (StatusException e) {
                    close(e.getStatus());
                    return;
                }
                boolean isFirstForLease = firstIncomplete(renewal.lease) == null;
                pendingRenewals.add(renewal);
                if (!isFirstForLease) {
                    return;
                }
            }
            submit(renewal);
        }

        private void submit(Renewal renewal) {
            var token = credential.token();
            var name = credential.name();
            if (!Feature.RENEWAL_NEEDS_VALID_TOKEN.in(node.release())) {
                var caller = lastCaller;
                if (token != null && caller instanceof Caller.User) {
                    node.resolveToken(token, Callback.noop()); // as in etcd 3.7, this keeps it from expiring
                }
                renew(renewal, caller.atCurrentRevision());
            } else if (!node.isAuthEnabled()) {
                renew(renewal, new Caller.Anonymous());
            } else if (token == null) {
                renew(renewal, name == null ? new Caller.Anonymous() : new Caller.User(name));
            } else {
                renewWithToken(renewal, token);
            }
        }

        private void renewWithToken(Renewal renewal, String token) {
            node.resolveToken(token, new Callback<>() {
                @Override
                public void onSuccess(Caller caller) {
                    if (onChecked(renewal)) { // a lease is not renewed for a client that has left during the wait
                        renew(renewal, caller);
                    }
                }

                @Override
                public void onError(Refusal error) {
                    if (error == Refusal.TIMED_OUT && isOpen()) {
                        renewWithToken(renewal, token); // as in etcd, it waits until this member can check the token
                    } else {
                        renewal.callback(new Caller.Unknown()).onError(error);
                    }
                }
            });
            synchronized (this) {
                renewal.awaitsToken = !renewal.isChecked;
            }
        }

        /// Records that a renewal's token is valid, and returns whether the stream is still open.
        private synchronized boolean onChecked(Renewal renewal) {
            renewal.isChecked = true;
            renewal.awaitsToken = false;
            return !closed;
        }

        private void renew(Renewal renewal, Caller caller) {
            lastCaller = caller;
            node.asCaller(caller).leaseRenew(renewal.lease, renewal.callback(caller));
        }

        private synchronized boolean isOpen() {
            return !closed;
        }

        /// Returns the first incomplete request for a lease, or null.
        @GuardedBy("this")
        private @Nullable Renewal firstIncomplete(long lease) {
            for (var renewal : pendingRenewals) {
                if (renewal.lease == lease && !renewal.isComplete()) {
                    return renewal;
                }
            }
            return null;
        }

        /// Records the result of a renewal. Exactly one of the response and the refusal is non-null.
        private void completeRenewal(
                Renewal renewal, @Nullable LeaseKeepAliveResponse response, @Nullable Refusal refusal) {
            Renewal next;
            synchronized (this) {
                if (closed) {
                    return;
                }
                renewal.response = response;
                renewal.refusal = refusal;
                next = firstIncomplete(renewal.lease); // before the response lets the client send another
                sendInOrder();
            }
            if (next != null) {
                submit(next);
            }
            requestMore();
        }

        /// Sends the completed responses, up to the first incomplete one. A refusal closes the stream when it
        /// is reached.
        @GuardedBy("this")
        private void sendInOrder() {
            while (!closed
                    && !pendingRenewals.isEmpty()
                    && pendingRenewals.element().isComplete()) {
                var first = pendingRenewals.remove();
                if (first.response != null) {
                    send(first.response);
                } else if (first.refusal != null) {
                    close(first.refusal.status());
                }
            }
            if (halfClosed && pendingRenewals.isEmpty()) {
                close(Status.OK);
            }
        }

        @GuardedBy("this")
        private void send(LeaseKeepAliveResponse value) {
            if (!headersSent) {
                headersSent = true;
                call.sendHeaders(new Metadata());
            }
            sentCount++;
            call.sendMessage(value.toBuilder()
                    .setHeader(headers.complete(value.getHeader()))
                    .build());
        }

        @Override
        public void onReady() {
            requestMore();
        }

        /// Requests more messages, outside the lock because they may be delivered synchronously.
        private void requestMore() {
            int count;
            synchronized (this) {
                if (sentCount == 0 || !call.isReady()) {
                    return;
                }
                count = sentCount;
                sentCount = 0;
            }
            call.request(count);
        }

        /// A stalled disk does not stop renewals, which the leader serves from memory, unless it keeps this member
        /// from applying the login of their token.
        private synchronized void redirectIfUnavailable() {
            var availability = node.availability();
            if (!closed
                    && (availability.state() == Availability.State.NO_QUORUM
                            || pendingRenewals.stream().anyMatch(renewal -> renewal.awaitsToken))) {
                availability.countRefusal();
                close(Redirection.STATUS);
            }
        }

        private synchronized void endWithoutLeader() {
            close(Refusal.NO_LEADER.status());
        }

        @Override
        public synchronized void onHalfClose() {
            halfClosed = true;
            sendInOrder();
        }

        @Override
        public synchronized void onCancel() {
            closed = true;
            node.removeNoLeaderListener(noLeaderListener);
            node.availability().removeListener(availabilityListener);
        }

        @GuardedBy("this")
        private void close(Status status) {
            if (!closed) {
                closed = true;
                node.removeNoLeaderListener(noLeaderListener);
                node.availability().removeListener(availabilityListener);
                call.close(status, new Metadata());
            }
        }
    }
}
