package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import dev.cetera.api.etcdserverpb.CompactionRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest;
import dev.cetera.api.etcdserverpb.WatchCreateRequest.FilterType;
import dev.cetera.api.etcdserverpb.WatchResponse;
import dev.cetera.api.mvccpb.Event;
import dev.cetera.lab.history.History;
import dev.cetera.lab.history.Operation;
import dev.cetera.lab.history.Outcome;
import dev.cetera.lab.history.Watch;
import dev.cetera.lab.model.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// One stream of a watch compared with the linearization: its request, the events it received, and the events it should
/// have received. Immutable.
final class ExpectedWatchStream {
    /// A received event.
    ///
    /// @param responseIndex the index of the stream's response that carried it
    record ReceivedEvent(int responseIndex, long timeNanos, Event event) {
        long revision() {
            return event.getKv().getModRevision();
        }

        ByteString key() {
            return event.getKv().getKey();
        }
    }

    /// An unknown start revision: the watch started at the current revision and received no response.
    static final long UNKNOWN_START = Long.MAX_VALUE;

    private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[] {0});

    private final History history;
    private final Linearization linearization;
    private final Watch watch;
    private final int streamIndex;
    private final KeyRange range;
    private final long startRevision;
    private final List<ReceivedEvent> receivedEvents = new ArrayList<>();

    /// Creates the expectation for one stream.
    ///
    /// @param streamIndex the index of the stream within the watch
    ExpectedWatchStream(History history, Linearization linearization, Watch watch, int streamIndex) {
        this.history = history;
        this.linearization = linearization;
        this.watch = watch;
        this.streamIndex = streamIndex;
        this.range = range(watchStream().request());
        this.startRevision = computeStartRevision();
        for (int i = 0; i < watchStream().responses().size(); i++) {
            var timedResponse = watchStream().responses().get(i);
            for (var event : timedResponse.response().getEventsList()) {
                receivedEvents.add(new ReceivedEvent(i, timedResponse.receivedNanos(), event));
            }
        }
    }

    /// Returns the watched key range. An empty key means the smallest key.
    static KeyRange range(WatchCreateRequest request) {
        return KeyRange.of(request.getKey().isEmpty() ? SMALLEST_KEY : request.getKey(), request.getRangeEnd());
    }

    private long computeStartRevision() {
        long requested = watchStream().request().getStartRevision();
        if (requested != 0) {
            return Math.max(2, requested);
        }
        return watchStream().responses().isEmpty()
                ? UNKNOWN_START
                : watchStream().responses().getFirst().response().getHeader().getRevision() + 1;
    }

    History history() {
        return history;
    }

    Linearization linearization() {
        return linearization;
    }

    Watch.WatchStream watchStream() {
        return watch.streams().get(streamIndex);
    }

    /// Returns the earlier streams of the same watch.
    List<Watch.WatchStream> earlierStreams() {
        return watch.streams().subList(0, streamIndex);
    }

    KeyRange range() {
        return range;
    }

    /// Returns the first revision that the stream should receive, or [#UNKNOWN_START].
    long startRevision() {
        return startRevision;
    }

    List<ReceivedEvent> receivedEvents() {
        return receivedEvents;
    }

    /// Returns whether the stream must have received all events by the end of the history.
    boolean mustBeComplete() {
        return history.isSettled() && watchStream().end() == Watch.End.STILL_OPEN;
    }

    static boolean isBookmark(WatchResponse response) {
        return !response.getCreated()
                && !response.getCanceled()
                && !response.getFragment()
                && response.getEventsCount() == 0;
    }

    boolean matches(Event event) {
        return range.contains(event.getKv().getKey())
                && !watchStream()
                        .request()
                        .getFiltersList()
                        .contains(event.getType() == Event.EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE);
    }

    /// Returns the events of a revision that the stream should receive. The list is empty for a revision outside
    /// the linearization.
    List<Event> expectedEvents(long revision) {
        if (revision < 2 || revision > linearization.revision()) {
            return List.of();
        }
        return linearization.recordAt(revision).events().stream()
                .filter(this::matches)
                .toList();
    }

    /// Returns the compactions that may have taken effect by the given time.
    Stream<CompactionRequest> compactionsBy(long timeNanos) {
        return history.operations().stream()
                .filter(operation ->
                        operation.startNanos() <= timeNanos && !(operation.outcome() instanceof Outcome.Rejected))
                .map(Operation::request)
                .filter(CompactionRequest.class::isInstance)
                .map(CompactionRequest.class::cast);
    }

    Violation violation(String guarantee, String message) {
        return new Violation(
                guarantee,
                "watch " + watch.number() + ", " + Transcript.formatOperation(watchStream()) + ": " + message,
                history);
    }
}
