package dev.cetera.lab.workload;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.LeaseGrpc;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveRequest;
import dev.cetera.api.etcdserverpb.LeaseKeepAliveResponse;
import dev.cetera.lab.history.Outcome;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// Renews a lease over a stream, sending each keep-alive after the previous response, and stops after a while. The
/// lease then expires unless other clients renew it. If the stream fails or stalls, the client continues on a new one.
final class KeepAliveClient {
    private static final DurationRange RENEWAL_INTERVAL = DurationRange.ofMillis(50, 3_000);
    private static final int MAX_RENEWALS = 8;

    /// One in this many clients renews rapidly, and sends more requests than a member accepts before it checks that
    /// responses are being read.
    private static final int EAGER_ONE_IN = 6;

    private static final DurationRange EAGER_RENEWAL_INTERVAL = DurationRange.ofMillis(50, 500);
    private static final int MAX_EAGER_RENEWALS = 40;

    private final WorkloadContext context;
    private final Workload.Plan plan;
    private final LeaseKeepAliveRequest request;
    private final int clientId;
    private final Runnable onFinished;
    private final DurationRange interval;
    private int remainingRenewals;
    private @Nullable Stream stream;

    KeepAliveClient(WorkloadContext context, Workload.Plan plan, long lease, Runnable onFinished) {
        this.context = context;
        this.plan = plan;
        this.request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        this.clientId = context.recorder().newClient();
        boolean eager = context.oneIn(EAGER_ONE_IN);
        this.interval = eager ? EAGER_RENEWAL_INTERVAL : RENEWAL_INTERVAL;
        this.remainingRenewals = 1 + context.random().nextInt(eager ? MAX_EAGER_RENEWALS : MAX_RENEWALS);
        this.onFinished = onFinished;
    }

    void start() {
        scheduleNext(new DurationRange(0, 0));
    }

    private void scheduleNext(DurationRange pause) {
        context.scheduler().schedule(pause.sample(context.random()), this::sendNext);
    }

    private void sendNext() {
        if (plan.isStopped() || remainingRenewals == 0) {
            if (stream != null) {
                stream.shutdown();
            }
            onFinished.run();
            return;
        }
        var current = stream;
        if (current == null) {
            var endpoint = context.endpoints().pick(context.random());
            if (endpoint == null) {
                scheduleNext(WorkloadContext.FAILURE_BACKOFF);
                return;
            }
            current = new Stream(endpoint);
            stream = current;
            current.open();
        }
        remainingRenewals--;
        current.renew();
    }

    /// Records the outcome of a renewal and schedules the next one.
    private void onRenewalCompleted(Recorder.Entry renewal, Outcome outcome) {
        context.recorder().recordEnd(renewal, outcome);
        if (outcome instanceof Outcome.Succeeded(Message response)) {
            context.observedState().observe(request, response);
            if (response instanceof LeaseKeepAliveResponse renewed && renewed.getTTL() <= 0) {
                // The lease is gone. One more renewal checks that it does not come back.
                remainingRenewals = Math.min(remainingRenewals, 1);
            }
            scheduleNext(interval);
        } else {
            scheduleNext(WorkloadContext.FAILURE_BACKOFF);
        }
    }

    private final class Stream extends ClientCall.Listener<LeaseKeepAliveResponse> {
        private final Endpoint endpoint;
        private final ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call;
        private Recorder.@Nullable Entry renewal;
        private boolean halfClosed;
        private boolean closed;

        Stream(Endpoint endpoint) {
            this.endpoint = endpoint;
            this.call = endpoint.channel().newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
        }

        void open() {
            call.start(this, UnaryCall.headers(context.randomLeaderPolicy()));
            if (!closed) {
                call.request(Integer.MAX_VALUE);
            }
        }

        void renew() {
            var entry = context.recorder().recordCall(clientId, endpoint.member(), request);
            if (closed) {
                onRenewalCompleted(entry, new Outcome.Unknown("the stream broke at once"));
                return;
            }
            renewal = entry;
            call.sendMessage(request);
            if (remainingRenewals == 0 && context.oneIn(2)) {
                halfClosed = true; // the last renewal must still get a response
                call.halfClose();
            }
            context.scheduler().schedule(context.profile().timeout().sample(context.random()), () -> {
                if (renewal == entry) {
                    close();
                    call.cancel("client timeout", null);
                    completeRenewal(new Outcome.Unknown("given up"));
                }
            });
        }

        /// Ends the stream after the last renewal.
        void shutdown() {
            if (!closed) {
                close();
                if (!halfClosed && context.oneIn(2)) {
                    call.halfClose();
                } else {
                    call.cancel("the client does not need the lease any more", null);
                }
            }
        }

        private void close() {
            closed = true;
            stream = null;
        }

        private void completeRenewal(Outcome outcome) {
            var pending = renewal;
            renewal = null;
            if (pending != null) {
                onRenewalCompleted(pending, outcome);
            }
        }

        @Override
        public void onMessage(LeaseKeepAliveResponse response) {
            if (!closed) {
                completeRenewal(new Outcome.Succeeded(response));
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!closed) {
                close();
                completeRenewal(ErrorClassifier.of(request, status));
            }
        }
    }
}
