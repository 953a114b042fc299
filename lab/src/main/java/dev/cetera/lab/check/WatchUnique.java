package dev.cetera.lab.check;

import com.google.protobuf.ByteString;
import dev.cetera.api.mvccpb.Event;
import java.util.HashSet;

/// Checks that no event arrives twice, and that a resumed stream repeats no event from before its start revision.
final class WatchUnique {
    private static final String NAME = "WatchUnique";

    private WatchUnique() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        var known = new HashSet<Change>();
        for (var watchStream : expectedWatchStream.before()) {
            for (var timedResponse : watchStream.told()) {
                timedResponse.response().getEventsList().stream()
                        .map(WatchUnique::change)
                        .filter(change -> change.revision() < expectedWatchStream.first())
                        .forEach(known::add);
            }
        }
        for (var arrival : expectedWatchStream.arrivals()) {
            if (!known.add(change(arrival.event()))) {
                throw expectedWatchStream.violation(NAME, Transcript.event(arrival.event()) + " was delivered twice");
            }
        }
    }

    private record Change(long revision, ByteString key, Event.EventType type) {}

    private static Change change(Event event) {
        return new Change(event.getKv().getModRevision(), event.getKv().getKey(), event.getType());
    }
}
