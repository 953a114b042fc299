package dev.cetera.lab.check;

import dev.cetera.api.mvccpb.Event;
import org.jspecify.annotations.Nullable;

/// Checks that each event matches the linearization and does not arrive before it happened. If requested, `prev_kv`
/// must be the preceding key-value, but may be absent after a compaction.
final class WatchExact {
    private static final String NAME = "WatchExact";

    private WatchExact() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        for (var arrival : expectedWatchStream.arrivals()) {
            var event = expectedEvent(expectedWatchStream, arrival);
            if (event == null) {
                throw expectedWatchStream.violation(NAME, Transcript.event(arrival.event()) + " never happened");
            }
            if (arrival.at()
                    < expectedWatchStream
                            .linearization()
                            .chapter(arrival.revision())
                            .notBefore()) {
                throw expectedWatchStream.violation(
                        NAME, Transcript.event(arrival.event()) + " arrived before it can have happened");
            }
            var complaint = checkPrevKv(expectedWatchStream, arrival, event);
            if (complaint != null) {
                throw expectedWatchStream.violation(NAME, Transcript.event(arrival.event()) + ": " + complaint);
            }
        }
    }

    private static @Nullable Event expectedEvent(
            ExpectedWatchStream expectedWatchStream, ExpectedWatchStream.Arrival arrival) {
        return expectedWatchStream.wanted(arrival.revision()).stream()
                .filter(event -> event.getType() == arrival.event().getType()
                        && event.getKv().equals(arrival.event().getKv()))
                .findFirst()
                .orElse(null);
    }

    private static @Nullable String checkPrevKv(
            ExpectedWatchStream expectedWatchStream, ExpectedWatchStream.Arrival arrival, Event expected) {
        boolean wantsPrevKv = expectedWatchStream.watchStream().request().getPrevKv();
        if (!arrival.event().hasPrevKv()) {
            boolean mayBeMissing = !wantsPrevKv
                    || !expected.hasPrevKv()
                    || expectedWatchStream
                            .compactionsBy(arrival.at())
                            .anyMatch(compaction -> compaction.getRevision() >= arrival.revision());
            return mayBeMissing ? null : "expected prev_kv " + Transcript.kv(expected.getPrevKv());
        }
        if (!wantsPrevKv) {
            return "prev_kv was not requested";
        }
        return arrival.event().getPrevKv().equals(expected.getPrevKv())
                ? null
                : "expected prev_kv " + (expected.hasPrevKv() ? Transcript.kv(expected.getPrevKv()) : "to be absent");
    }
}
