package dev.cetera.lab.check;

import dev.cetera.lab.history.Watch;

/// Checks that a watch is created once, before any other response, and canceled at most once, with no response after
/// that. A member may cancel a watch only for an empty key range, a compacted revision ([WatchCompaction]) or a missing
/// permission.
final class WatchLifecycle {
    private static final String NAME = "WatchLifecycle";

    private WatchLifecycle() {}

    static void check(ExpectedWatchStream expectedWatchStream) {
        var responses = expectedWatchStream.watchStream().responses();
        if (responses.isEmpty()) {
            if (expectedWatchStream.mustBeComplete()) {
                throw expectedWatchStream.violation(NAME, "it was never created");
            }
            return;
        }
        for (int i = 0; i < responses.size(); i++) {
            var response = responses.get(i).response();
            if (response.getCreated() != (i == 0)) {
                throw expectedWatchStream.violation(NAME, i == 0 ? "no create response" : "it was created twice");
            }
            if (response.getCanceled() && i < responses.size() - 1) {
                throw expectedWatchStream.violation(NAME, "a response followed the cancellation");
            }
        }
        checkIds(expectedWatchStream);
        checkEnd(expectedWatchStream);
    }

    private static void checkIds(ExpectedWatchStream expectedWatchStream) {
        var responses = expectedWatchStream.watchStream().responses();
        long id = responses.getFirst().response().getWatchId();
        for (var timedResponse : responses) {
            boolean hasExpectedId = timedResponse.response().getWatchId() == id
                    || ExpectedWatchStream.isBookmark(timedResponse.response());
            if (!hasExpectedId) {
                throw expectedWatchStream.violation(
                        NAME,
                        "its ID changed from " + id + " to "
                                + timedResponse.response().getWatchId());
            }
        }
    }

    private static void checkEnd(ExpectedWatchStream expectedWatchStream) {
        var watchStream = expectedWatchStream.watchStream();
        var last = watchStream.responses().getLast().response();
        if (watchStream.end() == Watch.End.CANCELED_BY_MEMBER && !last.getCanceled()) {
            throw expectedWatchStream.violation(NAME, "it was canceled without a cancel response");
        }
        if (last.getCanceled()
                && (watchStream.end() == Watch.End.STILL_OPEN || watchStream.end() == Watch.End.DISCONNECTED)) {
            throw expectedWatchStream.violation(NAME, "it continued after a cancel response");
        }
        boolean hasValidRange = !expectedWatchStream.range().isEmpty();
        boolean lacksCancelReason = last.getCanceled()
                && watchStream.end() == Watch.End.CANCELED_BY_MEMBER
                && last.getCompactRevision() == 0
                && last.getCancelReason().isEmpty();
        if (lacksCancelReason && hasValidRange) {
            throw expectedWatchStream.violation(NAME, "it was canceled without a reason");
        }
        if (!hasValidRange && !last.getCanceled()) {
            throw expectedWatchStream.violation(NAME, "it was created for an empty key range");
        }
    }
}
