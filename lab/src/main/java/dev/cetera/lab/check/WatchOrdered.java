package dev.cetera.lab.check;

/// Checks that events arrive in revision order and, within a revision, in sub-revision order.
final class WatchOrdered {
    private static final String NAME = "WatchOrdered";

    private WatchOrdered() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        ExpectedWatchStream.ReceivedEvent previous = null;
        for (var received : expectedWatchStream.receivedEvents()) {
            if (previous != null && isOutOfOrder(expectedWatchStream, previous, received)) {
                throw expectedWatchStream.violation(
                        NAME,
                        Transcript.formatEvent(received.event()) + " arrived after "
                                + Transcript.formatEvent(previous.event()));
            }
            previous = received;
        }
    }

    private static boolean isOutOfOrder(
            ExpectedWatchStream expectedWatchStream,
            ExpectedWatchStream.ReceivedEvent previous,
            ExpectedWatchStream.ReceivedEvent received) {
        if (previous.revision() != received.revision()) {
            return previous.revision() > received.revision();
        }
        int earlier = position(expectedWatchStream, previous);
        int later = position(expectedWatchStream, received);
        return earlier >= 0 && later >= 0 && earlier > later;
    }

    /// Returns the event's position within its revision, or -1 if it never happened.
    private static int position(ExpectedWatchStream expectedWatchStream, ExpectedWatchStream.ReceivedEvent received) {
        var events = expectedWatchStream.expectedEvents(received.revision());
        for (int i = 0; i < events.size(); i++) {
            var event = events.get(i);
            if (event.getKv().getKey().equals(received.key())
                    && event.getType() == received.event().getType()) {
                return i;
            }
        }
        return -1;
    }
}
