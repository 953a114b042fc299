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
    private static final DurationRange ACTION_INTERVAL = DurationRange.ofMillis(50, 3_000);
    private static final DurationRange SLOW_READ_DELAY = DurationRange.ofMillis(20, 1_000);

    /// The interval between progress requests at the end of the run. The next constant is how many may go
    /// unanswered before the client switches members: a member can be silent for seconds while it scans history
    /// that matches no watch.
    private static final long FINAL_PROGRESS_NANOS = 300_000_000;

    private static final int MAX_PENDING_PROGRESS = 100;

    private final WorkloadContext context;
    private final Workload.Plan plan;
    private final int watchCount;
    private final Mode mode;
    private final List<WatchState> watches = new ArrayList<>();
    private @Nullable Stream stream;
    private boolean readsSlowly;

    /// The purpose of a watch client.
    enum Mode {
        /// Randomized watches.
        RANDOM,
        /// A single watch of all keys from the first revision, read promptly and never canceled. It reduces the
        /// guessing in the linearizability search.
        ALL_EVENTS
    }

    WatchClient(WorkloadContext context, Workload.Plan plan, int watchCount, Mode mode) {
        this.context = context;
        this.plan = plan;
        this.watchCount = watchCount;
        this.mode = mode;
    }

    void start() {
        replaceEndedWatches();
        connect();
        context.scheduler().schedule(ACTION_INTERVAL.sample(context.random()), this::randomAction);
    }

    /// Returns whether every open watch is running and, as far as can be known, has received all events.
    boolean isSettled() {
        return watches.stream().allMatch(watch -> watch.isEnded() || isSettled(watch));
    }

    private boolean isSettled(WatchState watch) {
        return switch (context.profile().progress()) {
            case BOOKMARK -> watch.hasReached(context.observedState().newestRevision());
            case INFORMATIONAL -> watch.isRunning();
        };
    }

    // Streams

    private void connect() {
        var endpoint = context.endpoints().pick(context.random());
        if (endpoint == null) {
            context.scheduler().schedule(WorkloadContext.FAILURE_BACKOFF.sample(context.random()), this::connect);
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
    private void onDisconnected() {
        stream = null;
        watches.forEach(WatchState::onStreamBroken);
        watches.removeIf(WatchState::isEnded);
        replaceEndedWatches();
        context.scheduler().schedule(WorkloadContext.FAILURE_BACKOFF.sample(context.random()), this::connect);
    }

    /// Starts new watches to replace those that have ended.
    private void replaceEndedWatches() {
        while (!plan.isStopped() && watches.size() < watchCount) {
            var request = switch (mode) {
                case RANDOM -> randomWatch();
                case ALL_EVENTS -> watchOfAllKeys();
            };
            var watch = new WatchState(context.recorder(), request);
            watches.add(watch);
            if (stream != null) {
                stream.create(watch);
            }
        }
    }

    // Random actions

    private void randomAction() {
        if (plan.isStopped()) {
            context.scheduler().schedule(FINAL_PROGRESS_NANOS, this::randomAction);
            readsSlowly = false;
            requestFinalProgress();
            return;
        }
        context.scheduler().schedule(ACTION_INTERVAL.sample(context.random()), this::randomAction);
        var current = stream;
        if (current == null) {
            return;
        }
        int choice = context.random().nextInt(12);
        if (mode == Mode.ALL_EVENTS) {
            actOnAllEventsStream(current, choice);
        } else {
            performAction(current, choice);
        }
    }

    private void performAction(Stream current, int choice) {
        switch (choice) {
            case 0, 1, 2 -> current.cancel(watches.get(context.random().nextInt(watches.size())));
            case 3, 4, 5, 6 -> current.requestProgress();
            case 7, 8 -> readsSlowly = !readsSlowly;
            case 9 -> current.disconnect();
            default -> {}
        }
    }

    private static void actOnAllEventsStream(Stream current, int choice) {
        if (choice == 0) {
            current.disconnect();
        } else {
            current.requestProgress();
        }
    }

    /// Requests progress until all watches are settled. Watches of future revisions would get no response, but they
    /// already count as settled.
    private void requestFinalProgress() {
        if (stream != null && !isSettled()) {
            if (stream.pendingProgressRequests == MAX_PENDING_PROGRESS) {
                plan.reportProgressTimeout(stream.endpoint.member());
                stream.disconnect();
            } else {
                stream.pendingProgressRequests++;
                stream.requestProgress();
            }
        }
    }

    /// Returns a watch of all keys from the oldest revision not known to be compacted.
    private WatchCreateRequest watchOfAllKeys() {
        return WatchCreateRequest.newBuilder()
                .setKey(Keyspace.UNBOUNDED)
                .setRangeEnd(Keyspace.UNBOUNDED)
                .setPrevKv(true)
                .setStartRevision(Math.max(1, context.observedState().compactRevision()))
                .build();
    }

    private WatchCreateRequest randomWatch() {
        var random = context.random();
        var observedState = context.observedState();
        var range = context.oneIn(30) ? plan.keys().emptyRange() : plan.keys().randomRange();
        var request = WatchCreateRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setPrevKv(context.oneIn(2))
                .setProgressNotify(context.oneIn(2))
                .setFragment(context.oneIn(3))
                .setStartRevision(
                        switch (random.nextInt(8)) {
                            case 0, 1, 2 -> 0;
                            case 3, 4, 5 -> observedState.pastRevision();
                            case 6 -> observedState.futureRevision();
                            default -> observedState.randomRevision();
                        });
        if (context.oneIn(8)) {
            request.addFilters(context.oneIn(2) ? FilterType.NOPUT : FilterType.NODELETE);
        }
        return request.build();
    }

    /// One watch stream with manual flow control, read one response at a time.
    private final class Stream extends ClientCall.Listener<WatchResponse> {
        private final Endpoint endpoint;
        private final ClientCall<WatchRequest, WatchResponse> call;

        /// The watches whose creation is pending, in request order.
        private final Deque<WatchState> pendingCreates = new ArrayDeque<>();

        /// All watches created on this stream. Ended ones are kept, so that late responses to them are recorded too.
        private final Map<Long, WatchState> byId = new TreeMap<>();

        private long lastResponseAt;

        /// The number of final progress requests sent since the last response.
        private int pendingProgressRequests;

        private long nextWatchId;
        private boolean closed;

        Stream(Endpoint endpoint) {
            this.endpoint = endpoint;
            this.call = endpoint.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        }

        void open() {
            call.start(this, UnaryCall.headers(context.randomLeaderPolicy()));
            if (!closed) {
                call.request(1);
            }
        }

        /// Cancels the stream.
        void disconnect() {
            close();
            call.cancel("the client switches members", null);
        }

        private void close() {
            closed = true;
            onDisconnected();
        }

        // Requests

        void create(WatchState watch) {
            // etcd 3.3 members ignore a client-chosen watch ID.
            long id = context.oneIn(6) ? 100 + nextWatchId++ : 0;
            pendingCreates.add(watch);
            send(WatchRequest.newBuilder().setCreateRequest(watch.createRequest(endpoint.member(), id)));
        }

        void cancel(WatchState watch) {
            if (watch.isRunning()) {
                watch.markCanceling();
                send(WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watch.id())));
            }
        }

        void requestProgress() {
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
            lastResponseAt = context.scheduler().now();
            pendingProgressRequests = 0;
            if (response.getCreated() && RootToken.isDenial(response.getCancelReason())) {
                plan.onRootError(response.getCancelReason());
                disconnect();
                return;
            }
            context.observedState().observe(WatchRequest.getDefaultInstance(), response);
            dispatch(response);
            if (readsSlowly) {
                context.scheduler().schedule(SLOW_READ_DELAY.sample(context.random()), this::requestNext);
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
                var watch = pendingCreates.poll();
                if (watch == null) {
                    context.recorder().recordStray(endpoint.member(), response);
                    return;
                }
                watch.onResponse(lastResponseAt, response);
                if (!response.getCanceled()) {
                    byId.put(response.getWatchId(), watch);
                }
            } else if (response.getWatchId() == -1 && !response.getCanceled()) {
                onProgress(response);
                return;
            } else {
                var watch = byId.get(response.getWatchId());
                if (watch == null) {
                    context.recorder().recordStray(endpoint.member(), response);
                    return;
                }
                watch.onResponse(lastResponseAt, response);
            }
            if (watches.removeIf(WatchState::isEnded)) {
                replaceEndedWatches();
            }
        }

        /// Handles a progress response, which applies to all watches on the stream.
        private void onProgress(WatchResponse response) {
            if (context.profile().progress() == Profile.Progress.BOOKMARK) {
                byId.values().stream()
                        .filter(WatchState::isRunning)
                        .forEach(watch -> watch.onResponse(lastResponseAt, response));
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
