package dev.cetera.lab.check;

/// Checks that a watch receives only events that match its key range, filters and start revision.
final class WatchFiltered {
    private static final String NAME = "WatchFiltered";

    private WatchFiltered() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        for (var received : expectedWatchStream.receivedEvents()) {
            if (!expectedWatchStream.matches(received.event())) {
                throw expectedWatchStream.violation(
                        NAME, Transcript.formatEvent(received.event()) + " was not requested");
            }
            if (received.revision() < expectedWatchStream.startRevision()) {
                throw expectedWatchStream.violation(
                        NAME,
                        Transcript.formatEvent(received.event()) + " precedes revision "
                                + expectedWatchStream.startRevision() + ", at which the watch starts");
            }
        }
    }
}
