package dev.cetera.lab.check;

import dev.cetera.lab.history.History;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Intervals in which a member cannot have restarted, because a stream to it stayed open. Immutable after construction.
final class UptimeIntervals {
    /// One interval of uptime.
    ///
    /// @param from the time of a stream's first response
    /// @param until the time of the last response on this stream or an overlapping one
    record Interval(long from, long until) {
        /// Returns whether the call lies entirely within this interval. A call that began earlier may span a restart.
        boolean contains(long startNanos, long endNanos) {
            return from <= startNanos && endNanos <= until;
        }
    }

    private final Map<String, List<Interval>> byMember = new HashMap<>();

    UptimeIntervals(History history) {
        var streams = new HashMap<String, List<Interval>>();
        for (var watch : history.watches()) {
            for (var watchStream : watch.streams()) {
                if (!watchStream.responses().isEmpty()) {
                    streams.computeIfAbsent(watchStream.member(), _ -> new ArrayList<>())
                            .add(new Interval(
                                    watchStream.responses().getFirst().receivedNanos(),
                                    watchStream.responses().getLast().receivedNanos()));
                }
            }
        }
        streams.forEach((member, intervals) -> byMember.put(member, mergeOverlapping(intervals)));
    }

    private static List<Interval> mergeOverlapping(List<Interval> intervals) {
        intervals.sort(Comparator.comparingLong(Interval::from));
        var merged = new ArrayList<Interval>();
        for (var interval : intervals) {
            var last = merged.isEmpty() ? null : merged.getLast();
            if (last != null && interval.from() <= last.until()) {
                merged.set(merged.size() - 1, new Interval(last.from(), Math.max(last.until(), interval.until())));
            } else {
                merged.add(interval);
            }
        }
        return merged;
    }

    List<Interval> of(String member) {
        return byMember.getOrDefault(member, List.of());
    }
}
