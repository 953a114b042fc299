package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.Event;
import java.util.HashSet;

/// Checks that no event arrives twice, and that a resumed stream repeats no event from before its start revision.
final class WatchUnique {
    private static final String NAME = "WatchUnique";

    private WatchUnique() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        var delivered = new HashSet<EventId>();
        for (var watchStream : expectedWatchStream.earlierStreams()) {
            for (var timedResponse : watchStream.responses()) {
                timedResponse.response().getEventsList().stream()
                        .map(WatchUnique::eventId)
                        .filter(eventId -> eventId.revision() < expectedWatchStream.startRevision())
                        .forEach(delivered::add);
            }
        }
        for (var received : expectedWatchStream.receivedEvents()) {
            if (!delivered.add(eventId(received.event()))) {
                throw expectedWatchStream.violation(
                        NAME, Transcript.formatEvent(received.event()) + " was delivered twice");
            }
        }
    }

    private record EventId(long revision, ByteString key, Event.EventType type) {}

    private static EventId eventId(Event event) {
        return new EventId(event.getKv().getModRevision(), event.getKv().getKey(), event.getType());
    }
}
