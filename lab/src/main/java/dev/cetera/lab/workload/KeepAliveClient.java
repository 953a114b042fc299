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
    private static final DurationRange BETWEEN_RENEWALS = DurationRange.ofMillis(50, 3_000);
    private static final int RENEWALS = 8;

    /// One in this many clients renews rapidly, and sends more requests than a member accepts before it checks that
    /// responses are being read.
    private static final int EAGER_ONE_IN = 6;

    private static final DurationRange BETWEEN_EAGER_RENEWALS = DurationRange.ofMillis(50, 500);
    private static final int EAGER_RENEWALS = 40;

    private final WorkloadContext context;
    private final Workload.Plan plan;
    private final LeaseKeepAliveRequest request;
    private final int number;
    private final Runnable whenDone;
    private final DurationRange between;
    private int left;
    private @Nullable Stream stream;

    KeepAliveClient(WorkloadContext context, Workload.Plan plan, long lease, Runnable whenDone) {
        this.context = context;
        this.plan = plan;
        this.request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
        this.number = context.recorder().newClient();
        boolean eager = context.once(EAGER_ONE_IN);
        this.between = eager ? BETWEEN_EAGER_RENEWALS : BETWEEN_RENEWALS;
        this.left = 1 + context.random().nextInt(eager ? EAGER_RENEWALS : RENEWALS);
        this.whenDone = whenDone;
    }

    void begin() {
        scheduleNext(new DurationRange(0, 0));
    }

    private void scheduleNext(DurationRange pause) {
        context.stage().in(pause.any(context.random()), this::next);
    }

    private void next() {
        if (plan.isOver() || left == 0) {
            if (stream != null) {
                stream.leave();
            }
            whenDone.run();
            return;
        }
        var current = stream;
        if (current == null) {
            var endpoint = context.doors().any(context.random());
            if (endpoint == null) {
                scheduleNext(WorkloadContext.AFTER_FAILURE);
                return;
            }
            current = new Stream(endpoint);
            stream = current;
            current.open();
        }
        left--;
        current.renew();
    }

    /// Records the outcome of a renewal and schedules the next one.
    private void done(Recorder.Entry renewal, Outcome outcome) {
        context.recorder().ended(renewal, outcome);
        if (outcome instanceof Outcome.Answered(Message response)) {
            context.lore().observe(request, response);
            if (response instanceof LeaseKeepAliveResponse renewed && renewed.getTTL() <= 0) {
                // The lease is gone. One more renewal checks that it does not come back.
                left = Math.min(left, 1);
            }
            scheduleNext(between);
        } else {
            scheduleNext(WorkloadContext.AFTER_FAILURE);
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
            call.start(this, UnaryCall.headers(context.leader()));
            if (!closed) {
                call.request(Integer.MAX_VALUE);
            }
        }

        void renew() {
            var entry = context.recorder().called(number, endpoint.member(), request);
            if (closed) {
                done(entry, new Outcome.Unknown("the stream broke at once"));
                return;
            }
            renewal = entry;
            call.sendMessage(request);
            if (left == 0 && context.once(2)) {
                halfClosed = true; // the last renewal must still get a response
                call.halfClose();
            }
            context.stage().in(context.profile().patience().any(context.random()), () -> {
                if (renewal == entry) {
                    close();
                    call.cancel("client timeout", null);
                    end(new Outcome.Unknown("given up"));
                }
            });
        }

        /// Ends the stream after the last renewal.
        void leave() {
            if (!closed) {
                close();
                if (!halfClosed && context.once(2)) {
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

        private void end(Outcome outcome) {
            var ended = renewal;
            renewal = null;
            if (ended != null) {
                done(ended, outcome);
            }
        }

        @Override
        public void onMessage(LeaseKeepAliveResponse response) {
            if (!closed) {
                end(new Outcome.Answered(response));
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!closed) {
                close();
                end(ErrorClassifier.of(request, status));
            }
        }
    }
}
