package dev.cetera.usage;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.datasketches.frequencies.ErrorType;
import org.apache.datasketches.frequencies.FrequentItemsSketch;

/// The items with the highest sums in each of several measures, in fixed memory: one frequent-items sketch per measure.
/// A sum is exact while the sketch has had at most three quarters of its size in items. Otherwise it is too low by at
/// most 3.5 divided by the size, times the measure's total. Not thread-safe.
final class HeavyHitters<T> {
    private final List<FrequentItemsSketch<T>> sketches = new ArrayList<>();

    /// @param size the size of each sketch, a power of two
    HeavyHitters(int measures, int size) {
        Stream.generate(() -> new FrequentItemsSketch<T>(size)).limit(measures).forEach(sketches::add);
    }

    void add(T item, long... values) {
        for (int measure = 0; measure < values.length; measure++) {
            sketches.get(measure).update(item, values[measure]);
        }
    }

    /// Returns the summed values of the items that are among the `limit` highest in any measure.
    static <T> Map<T, long[]> top(List<HeavyHitters<T>> parts, int limit) {
        int measures = parts.isEmpty() ? 0 : parts.getFirst().sketches.size();
        var sums = new HashMap<T, long[]>();
        for (var part : parts) {
            for (int measure = 0; measure < measures; measure++) {
                for (var row : part.sketches.get(measure).getFrequentItems(ErrorType.NO_FALSE_NEGATIVES)) {
                    sums.computeIfAbsent(row.getItem(), _ -> new long[measures])[measure] += row.getLowerBound();
                }
            }
        }
        var top = new HashMap<T, long[]>();
        for (int measure = 0; measure < measures; measure++) {
            int column = measure;
            sums.entrySet().stream()
                    .filter(entry -> entry.getValue()[column] > 0)
                    .sorted(Comparator.comparingLong(entry -> -entry.getValue()[column]))
                    .limit(limit)
                    .forEach(entry -> top.put(entry.getKey(), entry.getValue()));
        }
        return top;
    }
}
