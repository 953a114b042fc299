package dev.cetera.lab.check;

/// Checks that a watch receives only events that match its key range, filters and start revision.
final class WatchFiltered {
    private static final String NAME = "WatchFiltered";

    private WatchFiltered() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        for (var arrival : expectedWatchStream.arrivals()) {
            if (!expectedWatchStream.wants(arrival.event())) {
                throw expectedWatchStream.violation(NAME, Transcript.event(arrival.event()) + " was not requested");
            }
            if (arrival.revision() < expectedWatchStream.first()) {
                throw expectedWatchStream.violation(
                        NAME,
                        Transcript.event(arrival.event()) + " precedes revision " + expectedWatchStream.first()
                                + ", at which the watch starts");
            }
        }
    }
}
