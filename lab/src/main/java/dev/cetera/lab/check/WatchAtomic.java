package dev.cetera.lab.check;

/// Checks that all events of one revision arrive in one response, or in consecutive fragments of which all but the last
/// have `fragment` set.
final class WatchAtomic {
    private static final String NAME = "WatchAtomic";

    private WatchAtomic() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        checkFragments(expectedWatchStream);
        var events = expectedWatchStream.receivedEvents();
        for (int i = 0; i < events.size(); i++) {
            var received = events.get(i);
            boolean isFirst = i == 0 || events.get(i - 1).revision() != received.revision();
            if (isFirst) {
                checkRevision(expectedWatchStream, i);
            }
        }
    }

    private static void checkFragments(ExpectedWatchStream expectedWatchStream) {
        var responses = expectedWatchStream.watchStream().responses();
        for (int i = 0; i + 1 < responses.size(); i++) {
            var response = responses.get(i).response();
            var next = responses.get(i + 1).response();
            boolean continues = next.getEventsCount() > 0
                    && next.getHeader().getRevision() == response.getHeader().getRevision();
            if (response.getFragment() && !continues) {
                throw expectedWatchStream.violation(
                        NAME,
                        "the response of revision " + response.getHeader().getRevision() + " was fragmented, but"
                                + " has no final fragment");
            }
        }
    }

    private static void checkRevision(ExpectedWatchStream expectedWatchStream, int firstIndex) {
        var events = expectedWatchStream.receivedEvents();
        var responses = expectedWatchStream.watchStream().responses();
        long revision = events.get(firstIndex).revision();
        int end = firstIndex;
        while (end < events.size() && events.get(end).revision() == revision) {
            int previous = events.get(Math.max(firstIndex, end - 1)).responseIndex();
            if (events.get(end).responseIndex() != previous
                    && !responses.get(previous).response().getFragment()) {
                throw expectedWatchStream.violation(
                        NAME, "the events of revision " + revision + " arrived in two responses");
            }
            end++;
        }
        int last = events.get(end - 1).responseIndex();
        boolean continues = responses.get(last).response().getFragment() && last == responses.size() - 1;
        int expectedCount = expectedWatchStream.expectedEvents(revision).size();
        if (end - firstIndex < expectedCount && !continues) {
            throw expectedWatchStream.violation(
                    NAME,
                    "revision " + revision + " has " + expectedCount + " events, but " + (end - firstIndex)
                            + " arrived");
        }
    }
}
