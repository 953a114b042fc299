package dev.cetera.lab.workload;

import dev.cetera.api.etcdserverpb.WatchCancelRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.etcdserverpb.WatchGrpc;
import dev.cetera.api.etcdserverpb.WatchProgressRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A client with several watches, all on one stream at a time. It cancels and creates watches, requests progress, reads
/// slowly for a while, and switches members, both at random and when its stream fails.
final class WatchClient {
    private static final DurationRange BETWEEN_ACTIONS = DurationRange.ofMillis(50, 3_000);
    private static final DurationRange LAG = DurationRange.ofMillis(20, 1_000);

    /// The interval between progress requests at the end of the run. The next constant is how many may go
    /// unanswered before the client switches members: a member can be silent for seconds while it scans history
    /// that matches no watch.
    private static final long FINAL_PROGRESS_NANOS = 300_000_000;

    private static final int MAX_UNANSWERED = 100;

    private final WorkloadContext context;
    private final Workload.Plan plan;
    private final int size;
    private final Mode mode;
    private final List<WatchState> watches = new ArrayList<>();
    private @Nullable Stream stream;
    private boolean slow;

    /// The purpose of a watch client.
    enum Mode {
        /// Randomized watches.
        VARIED,
        /// A single watch of all keys from the first revision, read promptly and never canceled. It reduces the
        /// guessing in the linearizability search.
        WITNESS
    }

    WatchClient(WorkloadContext context, Workload.Plan plan, int size, Mode mode) {
        this.context = context;
        this.plan = plan;
        this.size = size;
        this.mode = mode;
    }

    void begin() {
        fill();
        connect();
        context.stage().in(BETWEEN_ACTIONS.any(context.random()), this::randomAction);
    }

    /// Returns whether every open watch is running and, as far as can be known, has received all events.
    boolean isSettled() {
        return watches.stream().allMatch(watch -> watch.isEnded() || isSettled(watch));
    }

    private boolean isSettled(WatchState watch) {
        return switch (context.profile().progress()) {
            case BOOKMARK -> watch.knows(context.lore().newest());
            case RUMOUR -> watch.isRunning();
        };
    }

    // Streams

    private void connect() {
        var endpoint = context.doors().any(context.random());
        if (endpoint == null) {
            context.stage().in(WorkloadContext.AFTER_FAILURE.any(context.random()), this::connect);
            return;
        }
        var opened = new Stream(endpoint);
        stream = opened;
        opened.open();
        for (var watch : List.copyOf(watches)) {
            if (stream == opened) {
                opened.create(watch);
            }
        }
    }

    /// Handles the loss of the stream. Open watches resume on the next one.
    private void disconnected() {
        stream = null;
        watches.forEach(WatchState::broken);
        watches.removeIf(WatchState::isEnded);
        fill();
        context.stage().in(WorkloadContext.AFTER_FAILURE.any(context.random()), this::connect);
    }

    /// Starts new watches to replace those that have ended.
    private void fill() {
        while (!plan.isOver() && watches.size() < size) {
            var wanted = switch (mode) {
                case VARIED -> randomWatch();
                case WITNESS -> watchOfAllKeys();
            };
            var watch = new WatchState(context.recorder(), wanted);
            watches.add(watch);
            if (stream != null) {
                stream.create(watch);
            }
        }
    }

    // Random actions

    private void randomAction() {
        if (plan.isOver()) {
            context.stage().in(FINAL_PROGRESS_NANOS, this::randomAction);
            slow = false;
            requestFinalProgress();
            return;
        }
        context.stage().in(BETWEEN_ACTIONS.any(context.random()), this::randomAction);
        var current = stream;
        if (current == null) {
            return;
        }
        int choice = context.random().nextInt(12);
        if (mode == Mode.WITNESS) {
            actAsWitness(current, choice);
        } else {
            act(current, choice);
        }
    }

    private void act(Stream current, int choice) {
        switch (choice) {
            case 0, 1, 2 -> current.cancel(watches.get(context.random().nextInt(watches.size())));
            case 3, 4, 5, 6 -> current.askForProgress();
            case 7, 8 -> slow = !slow;
            case 9 -> current.drop();
            default -> {}
        }
    }

    private static void actAsWitness(Stream current, int choice) {
        if (choice == 0) {
            current.drop();
        } else {
            current.askForProgress();
        }
    }

    /// Requests progress until all watches are settled. Watches of future revisions would get no response, but they
    /// already count as settled.
    private void requestFinalProgress() {
        if (stream != null && !isSettled()) {
            if (stream.unanswered == MAX_UNANSWERED) {
                plan.silent(stream.endpoint.member());
                stream.drop();
            } else {
                stream.unanswered++;
                stream.askForProgress();
            }
        }
    }

    /// Returns a watch of all keys from the oldest revision not known to be compacted.
    private WatchCreateRequest watchOfAllKeys() {
        return WatchCreateRequest.newBuilder()
                .setKey(Keyspace.OPEN)
                .setRangeEnd(Keyspace.OPEN)
                .setPrevKv(true)
                .setStartRevision(Math.max(1, context.lore().compacted()))
                .build();
    }

    private WatchCreateRequest randomWatch() {
        var random = context.random();
        var observedState = context.lore();
        var range = context.once(30) ? plan.keys().nothing() : plan.keys().any();
        var wanted = WatchCreateRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setPrevKv(context.once(2))
                .setProgressNotify(context.once(2))
                .setFragment(context.once(3))
                .setStartRevision(
                        switch (random.nextInt(8)) {
                            case 0, 1, 2 -> 0;
                            case 3, 4, 5 -> observedState.past();
                            case 6 -> observedState.future();
                            default -> observedState.someRevision();
                        });
        if (context.once(8)) {
            wanted.addFilters(context.once(2) ? FilterType.NOPUT : FilterType.NODELETE);
        }
        return wanted.build();
    }

    /// One watch stream with manual flow control, read one response at a time.
    private final class Stream extends ClientCall.Listener<WatchResponse> {
        private final Endpoint endpoint;
        private final ClientCall<WatchRequest, WatchResponse> call;

        /// The watches whose creation is pending, in request order.
        private final Deque<WatchState> awaited = new ArrayDeque<>();

        /// All watches created on this stream. Ended ones are kept, so that late responses to them are recorded too.
        private final Map<Long, WatchState> byId = new TreeMap<>();

        private long lastResponseAt;

        /// The number of final progress requests sent since the last response.
        private int unanswered;

        private long ids;
        private boolean closed;

        Stream(Endpoint endpoint) {
            this.endpoint = endpoint;
            this.call = endpoint.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        }

        void open() {
            call.start(this, UnaryCall.headers(context.leader()));
            if (!closed) {
                call.request(1);
            }
        }

        /// Cancels the stream.
        void drop() {
            close();
            call.cancel("the client switches members", null);
        }

        private void close() {
            closed = true;
            disconnected();
        }

        // Requests

        void create(WatchState watch) {
            // etcd 3.3 members ignore a client-chosen watch ID.
            long id = context.once(6) ? 100 + ids++ : 0;
            awaited.add(watch);
            send(WatchRequest.newBuilder().setCreateRequest(watch.createRequest(endpoint.member(), id)));
        }

        void cancel(WatchState watch) {
            if (watch.isRunning()) {
                watch.leave();
                send(WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watch.id())));
            }
        }

        void askForProgress() {
            send(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
        }

        private void send(WatchRequest.Builder request) {
            if (!closed) {
                call.sendMessage(request.build());
            }
        }

        // Responses

        @Override
        public void onMessage(WatchResponse response) {
            if (closed) {
                return;
            }
            lastResponseAt = context.stage().now();
            unanswered = 0;
            if (response.getCreated() && RootToken.isDenial(response.getCancelReason())) {
                plan.onRootError(response.getCancelReason());
                drop();
                return;
            }
            context.lore().observe(WatchRequest.getDefaultInstance(), response);
            dispatch(response);
            if (slow) {
                context.stage().in(LAG.any(context.random()), this::requestNext);
            } else {
                requestNext();
            }
        }

        private void requestNext() {
            if (!closed) {
                call.request(1);
            }
        }

        private void dispatch(WatchResponse response) {
            if (response.getCreated()) {
                var watch = awaited.poll();
                if (watch == null) {
                    context.recorder().stray(endpoint.member(), response);
                    return;
                }
                watch.received(lastResponseAt, response);
                if (!response.getCanceled()) {
                    byId.put(response.getWatchId(), watch);
                }
            } else if (response.getWatchId() == -1 && !response.getCanceled()) {
                progress(response);
                return;
            } else {
                var watch = byId.get(response.getWatchId());
                if (watch == null) {
                    context.recorder().stray(endpoint.member(), response);
                    return;
                }
                watch.received(lastResponseAt, response);
            }
            if (watches.removeIf(WatchState::isEnded)) {
                fill();
            }
        }

        /// Handles a progress response, which applies to all watches on the stream.
        private void progress(WatchResponse response) {
            if (context.profile().progress() == Profile.Progress.BOOKMARK) {
                byId.values().stream()
                        .filter(WatchState::isRunning)
                        .forEach(watch -> watch.received(lastResponseAt, response));
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!closed) {
                close();
            }
        }
    }
}
