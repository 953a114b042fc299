package dev.cetera.lab.check;

/// Checks that all events of one revision arrive in one response, or in consecutive fragments of which all but the last
/// have `fragment` set.
final class WatchAtomic {
    private static final String NAME = "WatchAtomic";

    private WatchAtomic() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        checkFragments(expectedWatchStream);
        var arrivals = expectedWatchStream.arrivals();
        for (int i = 0; i < arrivals.size(); i++) {
            var arrival = arrivals.get(i);
            boolean isFirst = i == 0 || arrivals.get(i - 1).revision() != arrival.revision();
            if (isFirst) {
                checkRevision(expectedWatchStream, i);
            }
        }
    }

    private static void checkFragments(ExpectedWatchStream expectedWatchStream) {
        var responses = expectedWatchStream.watchStream().told();
        for (int i = 0; i + 1 < responses.size(); i++) {
            var part = responses.get(i).response();
            var next = responses.get(i + 1).response();
            boolean continues = next.getEventsCount() > 0
                    && next.getHeader().getRevision() == part.getHeader().getRevision();
            if (part.getFragment() && !continues) {
                throw expectedWatchStream.violation(
                        NAME,
                        "the response of revision " + part.getHeader().getRevision() + " was fragmented, but"
                                + " has no final fragment");
            }
        }
    }

    private static void checkRevision(ExpectedWatchStream expectedWatchStream, int first) {
        var arrivals = expectedWatchStream.arrivals();
        var responses = expectedWatchStream.watchStream().told();
        long revision = arrivals.get(first).revision();
        int end = first;
        while (end < arrivals.size() && arrivals.get(end).revision() == revision) {
            int previous = arrivals.get(Math.max(first, end - 1)).response();
            if (arrivals.get(end).response() != previous
                    && !responses.get(previous).response().getFragment()) {
                throw expectedWatchStream.violation(
                        NAME, "the events of revision " + revision + " arrived in two responses");
            }
            end++;
        }
        int last = arrivals.get(end - 1).response();
        boolean continues = responses.get(last).response().getFragment() && last == responses.size() - 1;
        int wanted = expectedWatchStream.wanted(revision).size();
        if (end - first < wanted && !continues) {
            throw expectedWatchStream.violation(
                    NAME, "revision " + revision + " has " + wanted + " events, but " + (end - first) + " arrived");
        }
    }
}
