package dev.cetera.lab.check;

import dev.cetera.api.mvccpb.Event;
import org.jspecify.annotations.Nullable;

/// Checks that each event matches the linearization and does not arrive before it happened. If requested, `prev_kv`
/// must be the preceding key-value, but may be absent after a compaction.
final class WatchExact {
    private static final String NAME = "WatchExact";

    private WatchExact() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        for (var received : expectedWatchStream.receivedEvents()) {
            var event = expectedEvent(expectedWatchStream, received);
            if (event == null) {
                throw expectedWatchStream.violation(NAME, Transcript.formatEvent(received.event()) + " never happened");
            }
            if (received.timeNanos()
                    < expectedWatchStream
                            .linearization()
                            .recordAt(received.revision())
                            .notBefore()) {
                throw expectedWatchStream.violation(
                        NAME, Transcript.formatEvent(received.event()) + " arrived before it can have happened");
            }
            var mismatch = checkPrevKv(expectedWatchStream, received, event);
            if (mismatch != null) {
                throw expectedWatchStream.violation(NAME, Transcript.formatEvent(received.event()) + ": " + mismatch);
            }
        }
    }

    private static @Nullable Event expectedEvent(
            ExpectedWatchStream expectedWatchStream, ExpectedWatchStream.ReceivedEvent received) {
        return expectedWatchStream.expectedEvents(received.revision()).stream()
                .filter(event -> event.getType() == received.event().getType()
                        && event.getKv().equals(received.event().getKv()))
                .findFirst()
                .orElse(null);
    }

    private static @Nullable String checkPrevKv(
            ExpectedWatchStream expectedWatchStream, ExpectedWatchStream.ReceivedEvent received, Event expected) {
        boolean wantsPrevKv = expectedWatchStream.watchStream().request().getPrevKv();
        if (!received.event().hasPrevKv()) {
            boolean mayBeMissing = !wantsPrevKv
                    || !expected.hasPrevKv()
                    || expectedWatchStream
                            .compactionsBy(received.timeNanos())
                            .anyMatch(compaction -> compaction.getRevision() >= received.revision());
            return mayBeMissing ? null : "expected prev_kv " + Transcript.formatKv(expected.getPrevKv());
        }
        if (!wantsPrevKv) {
            return "prev_kv was not requested";
        }
        return received.event().getPrevKv().equals(expected.getPrevKv())
                ? null
                : "expected prev_kv "
                        + (expected.hasPrevKv() ? Transcript.formatKv(expected.getPrevKv()) : "to be absent");
    }
}
