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
    /// @param response the index of the stream's response that carried it
    record Arrival(int response, long at, Event event) {
        long revision() {
            return event.getKv().getModRevision();
        }

        ByteString key() {
            return event.getKv().getKey();
        }
    }

    /// An unknown start revision: the watch started at the current revision and received no response.
    static final long UNKNOWN_START = Long.MAX_VALUE;

    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private final History history;
    private final Linearization linearization;
    private final Watch watch;
    private final int number;
    private final KeyRange range;
    private final long start;
    private final List<Arrival> arrivals = new ArrayList<>();

    /// Creates the expectation for one stream.
    ///
    /// @param number the index of the stream within the watch
    ExpectedWatchStream(History history, Linearization linearization, Watch watch, int number) {
        this.history = history;
        this.linearization = linearization;
        this.watch = watch;
        this.number = number;
        this.range = range(watchStream().request());
        this.start = start();
        for (int i = 0; i < watchStream().told().size(); i++) {
            var timedResponse = watchStream().told().get(i);
            for (var event : timedResponse.response().getEventsList()) {
                arrivals.add(new Arrival(i, timedResponse.at(), event));
            }
        }
    }

    /// Returns the watched key range. An empty key means the smallest key.
    static KeyRange range(WatchCreateRequest request) {
        return KeyRange.of(request.getKey().isEmpty() ? ZERO : request.getKey(), request.getRangeEnd());
    }

    private long start() {
        long requested = watchStream().request().getStartRevision();
        if (requested != 0) {
            return Math.max(2, requested);
        }
        return watchStream().told().isEmpty()
                ? UNKNOWN_START
                : watchStream().told().getFirst().response().getHeader().getRevision() + 1;
    }

    History history() {
        return history;
    }

    Linearization linearization() {
        return linearization;
    }

    Watch.WatchStream watchStream() {
        return watch.legs().get(number);
    }

    /// Returns the earlier streams of the same watch.
    List<Watch.WatchStream> before() {
        return watch.legs().subList(0, number);
    }

    KeyRange range() {
        return range;
    }

    /// Returns the first revision that the stream should receive, or [#UNKNOWN_START].
    long first() {
        return start;
    }

    List<Arrival> arrivals() {
        return arrivals;
    }

    /// Returns whether the stream must have received all events by the end of the history.
    boolean isFinished() {
        return history.settled() && watchStream().end() == Watch.End.HISTORY;
    }

    static boolean isBookmark(WatchResponse response) {
        return !response.getCreated()
                && !response.getCanceled()
                && !response.getFragment()
                && response.getEventsCount() == 0;
    }

    boolean wants(Event event) {
        return range.contains(event.getKv().getKey())
                && !watchStream()
                        .request()
                        .getFiltersList()
                        .contains(event.getType() == Event.EventType.PUT ? FilterType.NOPUT : FilterType.NODELETE);
    }

    /// Returns the events of a revision that the stream should receive. The list is empty for a revision outside
    /// the linearization.
    List<Event> wanted(long revision) {
        if (revision < 2 || revision > linearization.revision()) {
            return List.of();
        }
        return linearization.chapter(revision).events().stream()
                .filter(this::wants)
                .toList();
    }

    /// Returns the compactions that may have taken effect by the given time.
    Stream<CompactionRequest> compactionsBy(long at) {
        return history.operations().stream()
                .filter(operation -> operation.called() <= at && !(operation.outcome() instanceof Outcome.Refused))
                .map(Operation::request)
                .filter(CompactionRequest.class::isInstance)
                .map(CompactionRequest.class::cast);
    }

    Violation violation(String guarantee, String complaint) {
        return new Violation(
                guarantee,
                "watch " + watch.number() + ", " + Transcript.line(watchStream()) + ": " + complaint,
                history);
    }
}
