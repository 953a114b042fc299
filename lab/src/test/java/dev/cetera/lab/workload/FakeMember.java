package dev.cetera.lab.workload;

import com.google.protobuf.Message;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchRequest;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A fake member and its channel. It responds from a [FakeStore] after a delay.
final class FakeMember extends Channel {
    private static final long LATENCY_NANOS = FakeScheduler.MILLISECOND;
    private static final long WATCH_INTERVAL_NANOS = 5 * FakeScheduler.MILLISECOND;

    private final FakeScheduler scheduler;
    private final FakeStore store;
    private final String name;
    private final long id;
    private final List<Call<?, ?>> calls = new ArrayList<>();

    /// The status with which every call fails; null while the member works.
    @Nullable
    Status failure;

    /// Whether it applies requests without responding.
    boolean dropsResponses;

    /// Whether it sends each watch's create response twice.
    boolean duplicatesCreateResponse;

    /// The most events in one fragment, for watches that accept fragments.
    int maxFragmentEvents = Integer.MAX_VALUE;

    FakeMember(FakeScheduler scheduler, FakeStore store, String name, long id) {
        this.scheduler = scheduler;
        this.store = store;
        this.name = name;
        this.id = id;
    }

    Endpoint endpoint() {
        return new Endpoint(name, this);
    }

    /// Fails all calls in flight.
    void fail(Status status) {
        List.copyOf(calls).forEach(call -> call.end(status));
    }

    @Override
    public String authority() {
        return name;
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
        return new Call<>(method);
    }

    private final class Call<Q, A> extends ClientCall<Q, A> {
        private final MethodDescriptor<Q, A> method;
        private final Deque<Message> responses = new ArrayDeque<>();
        private final Map<Long, Watch> watches = new TreeMap<>();
        private ClientCall.@Nullable Listener<A> listener;
        private long requestedMessages;
        private long nextWatchId;
        private boolean closeAfterResponses;

        Call(MethodDescriptor<Q, A> method) {
            this.method = method;
        }

        @Override
        public void start(Listener<A> responseListener, Metadata headers) {
            listener = responseListener;
            calls.add(this);
            if (failure != null) {
                end(failure);
            }
        }

        @Override
        public void request(int messages) {
            requestedMessages += messages;
            scheduler.schedule(0, this::flush);
        }

        @Override
        public void sendMessage(Q message) {
            scheduler.schedule(LATENCY_NANOS, () -> handleRequest((Message) message));
        }

        @Override
        public void halfClose() {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            end(Status.CANCELLED);
        }

        private void handleRequest(Message message) {
            if (listener == null) {
                return;
            }
            try {
                if (message instanceof WatchRequest request) {
                    handleWatchRequest(request);
                } else {
                    responses.addAll(store.respond(id, message));
                    closeAfterResponses = method.getType() != MethodDescriptor.MethodType.BIDI_STREAMING;
                }
            } catch (StatusRuntimeException e) {
                if (!dropsResponses) {
                    scheduler.schedule(LATENCY_NANOS, () -> end(e.getStatus()));
                }
                return;
            }
            scheduler.schedule(LATENCY_NANOS, this::flush);
        }

        private void flush() {
            while (!dropsResponses && listener != null && requestedMessages > 0 && !responses.isEmpty()) {
                requestedMessages--;
                listener.onMessage(parseResponse(responses.remove()));
            }
            if (!dropsResponses && closeAfterResponses && responses.isEmpty()) {
                end(Status.OK);
            }
        }

        private A parseResponse(Message message) {
            return method.getResponseMarshaller().parse(message.toByteString().newInput());
        }

        private void end(Status status) {
            calls.remove(this);
            var closedListener = listener;
            listener = null;
            if (closedListener != null) {
                closedListener.onClose(status, new Metadata());
            }
        }

        // Watches

        private void handleWatchRequest(WatchRequest request) {
            switch (request.getRequestUnionCase()) {
                case CREATE_REQUEST -> create(request.getCreateRequest());
                case CANCEL_REQUEST -> {
                    long watchId = request.getCancelRequest().getWatchId();
                    if (watches.remove(watchId) != null) {
                        responses.add(response(watchId).setCanceled(true).build());
                    }
                }
                case PROGRESS_REQUEST -> {
                    watches.forEach((watchId, state) -> enqueueEvents(watchId, state));
                    responses.add(response(-1).build());
                }
                case REQUESTUNION_NOT_SET -> {}
            }
        }

        private void create(WatchCreateRequest request) {
            if (!request.getRangeEnd().isEmpty()
                    && request.getKey().equals(request.getRangeEnd())
                    && request.getKey().size() > 1) {
                responses.add(response(-1).setCreated(true).setCanceled(true).build());
                return;
            }
            long watchId = nextWatchId++;
            responses.add(response(watchId).setCreated(true).build());
            if (duplicatesCreateResponse) {
                responses.add(response(watchId).setCreated(true).build());
            }
            long start = request.getStartRevision();
            if (start != 0 && start < store.compactedRevision()) {
                responses.add(WatchResponse.newBuilder()
                        .setWatchId(watchId)
                        .setCanceled(true)
                        .setCompactRevision(store.compactedRevision())
                        .build());
                return;
            }
            if (watches.isEmpty()) {
                scheduler.schedule(WATCH_INTERVAL_NANOS, this::pollWatches);
            }
            watches.put(watchId, new Watch(request, start == 0 ? store.revision() + 1 : start));
        }

        private void pollWatches() {
            if (listener != null) {
                watches.forEach(this::enqueueEvents);
                flush();
                scheduler.schedule(WATCH_INTERVAL_NANOS, this::pollWatches);
            }
        }

        private void enqueueEvents(long watchId, Watch state) {
            var events = new ArrayList<Event>();
            for (; state.eventIndex < store.events().size(); state.eventIndex++) {
                var event = store.events().get(state.eventIndex);
                if (event.getKv().getModRevision() >= state.nextRevision && state.matches(event)) {
                    events.add(event);
                }
            }
            state.nextRevision = Math.max(state.nextRevision, store.revision() + 1);
            while (!events.isEmpty()) {
                int size = state.request.getFragment() ? Math.min(maxFragmentEvents, events.size()) : events.size();
                var fragment = events.subList(0, size);
                responses.add(response(watchId)
                        .addAllEvents(fragment)
                        .setFragment(size < events.size())
                        .build());
                fragment.clear();
            }
        }

        private WatchResponse.Builder response(long watchId) {
            return WatchResponse.newBuilder().setHeader(store.header(id)).setWatchId(watchId);
        }
    }

    private static final class Watch {
        final WatchCreateRequest request;
        long nextRevision;

        /// The index of the next event of the store to examine.
        int eventIndex;

        Watch(WatchCreateRequest request, long nextRevision) {
            this.request = request;
            this.nextRevision = nextRevision;
        }

        boolean matches(Event event) {
            boolean filtered = request.getFiltersList().stream().anyMatch(filter -> switch (filter) {
                case NOPUT -> event.getType() == Event.EventType.PUT;
                case NODELETE -> event.getType() == Event.EventType.DELETE;
                case UNRECOGNIZED -> false;
            });
            return !filtered
                    && new Keyspace.Range(request.getKey(), request.getRangeEnd())
                            .covers(event.getKv().getKey());
        }
    }
}
