package dev.cetera.lab.check;

/// Checks that events arrive in revision order and, within a revision, in sub-revision order.
final class WatchOrdered {
    private static final String NAME = "WatchOrdered";

    private WatchOrdered() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        ExpectedWatchStream.Arrival before = null;
        for (var arrival : expectedWatchStream.arrivals()) {
            if (before != null && isOutOfOrder(expectedWatchStream, before, arrival)) {
                throw expectedWatchStream.violation(
                        NAME, Transcript.event(arrival.event()) + " arrived after " + Transcript.event(before.event()));
            }
            before = arrival;
        }
    }

    private static boolean isOutOfOrder(
            ExpectedWatchStream expectedWatchStream,
            ExpectedWatchStream.Arrival before,
            ExpectedWatchStream.Arrival arrival) {
        if (before.revision() != arrival.revision()) {
            return before.revision() > arrival.revision();
        }
        int earlier = position(expectedWatchStream, before);
        int later = position(expectedWatchStream, arrival);
        return earlier >= 0 && later >= 0 && earlier > later;
    }

    /// Returns the event's position within its revision, or -1 if it never happened.
    private static int position(ExpectedWatchStream expectedWatchStream, ExpectedWatchStream.Arrival arrival) {
        var events = expectedWatchStream.wanted(arrival.revision());
        for (int i = 0; i < events.size(); i++) {
            var event = events.get(i);
            if (event.getKv().getKey().equals(arrival.key())
                    && event.getType() == arrival.event().getType()) {
                return i;
            }
        }
        return -1;
    }
}
