package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.lab.history.Watch;
import dev.cetera.lab.model.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// A watch that receives exactly the events it should, by polling the state.
final class IdealWatcher {
    private final int number;
    private final Random random;
    private final List<Watch.WatchStream> streams = new ArrayList<>();
    private final List<Watch.TimedResponse> responses = new ArrayList<>();
    private final ByteString key;
    private final ByteString rangeEnd;
    private final List<FilterType> filters = new ArrayList<>();
    private final boolean prevKv;
    private WatchCreateRequest request = WatchCreateRequest.getDefaultInstance();
    private String member = "";
    private long requestedAt;
    private boolean open;

    /// The next revision to deliver.
    private long nextRevision;

    IdealWatcher(int number, Random random) {
        this.number = number;
        this.random = random;
        this.key = number == 0 ? ByteString.copyFrom(new byte[1]) : RandomHistory.key(random.nextInt(4));
        this.rangeEnd = switch (number == 0 ? 1 : random.nextInt(3)) {
            case 0 -> ByteString.EMPTY;
            case 1 -> ByteString.copyFrom(new byte[1]);
            default -> RandomHistory.key(4 + random.nextInt(4));
        };
        if (number > 0 && random.nextInt(4) == 0) {
            filters.add(random.nextBoolean() ? FilterType.NOPUT : FilterType.NODELETE);
        }
        prevKv = random.nextBoolean();
        nextRevision = number == 0 ? 1 : 0;
    }

    Watch watch() {
        return new Watch(number, streams);
    }

    void poll(long now, State state, boolean mayBreak) {
        if (!open) {
            openStream(now, state);
        }
        catchUp(now, state);
        if (open && random.nextInt(5) == 0) {
            // A bookmark.
            nextRevision = Math.max(nextRevision, state.revision() + 1);
            send(now, WatchResponse.newBuilder().setHeader(RandomHistory.header(state.revision())));
        }
        if (open && mayBreak && random.nextInt(15) == 0) {
            endStream(Watch.End.DISCONNECTED);
        }
    }

    void finish(long now, State state) {
        do {
            poll(now, state, false);
        } while (!open);
        endStream(Watch.End.STILL_OPEN);
    }

    private void openStream(long now, State state) {
        open = true;
        requestedAt = now;
        member = "m" + random.nextInt(3);
        request = WatchCreateRequest.newBuilder()
                .setKey(key)
                .setRangeEnd(rangeEnd)
                .setStartRevision(nextRevision)
                .setPrevKv(prevKv)
                .addAllFilters(filters)
                .build();
        send(
                now,
                WatchResponse.newBuilder()
                        .setHeader(RandomHistory.header(state.revision()))
                        .setCreated(true));
        if (nextRevision == 0) {
            nextRevision = state.revision() + 1;
        }
    }

    private void endStream(Watch.End reason) {
        streams.add(new Watch.WatchStream(member, request, requestedAt, responses, reason));
        responses.clear();
        open = false;
    }

    private void send(long now, WatchResponse.Builder response) {
        responses.add(new Watch.TimedResponse(now, response.build()));
    }

    private void catchUp(long now, State state) {
        if (nextRevision < state.compactRevision()) {
            send(
                    now,
                    WatchResponse.newBuilder()
                            .setHeader(RandomHistory.header(0))
                            .setCanceled(true)
                            .setCompactRevision(state.compactRevision()));
            nextRevision = state.compactRevision();
            endStream(Watch.End.CANCELED_BY_MEMBER);
            return;
        }
        boolean batched = random.nextBoolean();
        var events = new ArrayList<Event>();
        for (; nextRevision <= state.revision(); nextRevision++) {
            for (var event : state.eventsOf(nextRevision)) {
                if (matches(event)) {
                    boolean omitsPrevKv =
                            !prevKv || (nextRevision - 1 < state.compactRevision() && random.nextBoolean());
                    events.add(omitsPrevKv ? event.toBuilder().clearPrevKv().build() : event);
                }
            }
            if (!events.isEmpty() && (!batched || nextRevision == state.revision())) {
                send(now, events, batched ? state.revision() : nextRevision);
            }
        }
        if (!events.isEmpty()) {
            send(now, events, state.revision());
        }
    }

    private void send(long now, List<Event> events, long revision) {
        send(
                now,
                WatchResponse.newBuilder()
                        .setHeader(RandomHistory.header(revision))
                        .addAllEvents(events));
        events.clear();
    }

    private boolean matches(Event event) {
        return ExpectedWatchStream.range(request).contains(event.getKv().getKey())
                && !filters.contains(event.getType() == Event.EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE);
    }
}
