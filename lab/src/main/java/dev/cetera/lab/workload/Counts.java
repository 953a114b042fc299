package dev.cetera.lab.workload;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The number of times that clients have incremented each counter.
final class Counts {
    private final SortedMap<ByteString, Workload.Count> counts =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    void recordIncrement(ByteString counter) {
        add(counter, 1, 0);
    }

    void recordUnknownIncrement(ByteString counter) {
        add(counter, 0, 1);
    }

    private void add(ByteString counter, long acknowledged, long unknown) {
        counts.merge(
                counter,
                new Workload.Count(acknowledged, unknown),
                (a, b) -> new Workload.Count(a.acknowledged() + b.acknowledged(), a.unknown() + b.unknown()));
    }

    Map<ByteString, Workload.Count> toMap() {
        return new TreeMap<>(counts);
    }
}
