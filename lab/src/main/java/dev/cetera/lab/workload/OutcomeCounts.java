package dev.cetera.lab.workload;

import dev.cetera.lab.history.Outcome;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeSet;

/// Counts call outcomes by operation kind, and watch deliveries. Its string form is a table. Immutable.
///
/// @param watches the number of client watches
/// @param streams the number of streams that those watches used
/// @param events the number of events on all streams
public record OutcomeCounts(Map<OperationKind, Row> rows, int watches, int streams, long events) {
    /// The empty counts.
    public static final OutcomeCounts NONE = new OutcomeCounts(new EnumMap<>(OperationKind.class), 0, 0, 0);

    /// The outcomes of one kind of call. Calls in flight are not counted.
    public record Row(int succeeded, int rejected, int unknown) {
        static Row of(Outcome outcome) {
            return switch (outcome) {
                case Outcome.Succeeded _ -> new Row(1, 0, 0);
                case Outcome.Rejected _ -> new Row(0, 1, 0);
                case Outcome.Unknown _ -> new Row(0, 0, 1);
            };
        }

        Row plus(Row other) {
            return new Row(succeeded + other.succeeded, rejected + other.rejected, unknown + other.unknown);
        }
    }

    public OutcomeCounts {
        var ordered = new EnumMap<OperationKind, Row>(OperationKind.class);
        ordered.putAll(rows);
        rows = Collections.unmodifiableMap(ordered);
    }

    /// Returns the sum of both counts.
    public OutcomeCounts plus(OutcomeCounts other) {
        var sum = new EnumMap<OperationKind, Row>(OperationKind.class);
        var kinds = new TreeSet<>(rows.keySet());
        kinds.addAll(other.rows.keySet());
        for (var kind : kinds) {
            sum.put(kind, row(kind).plus(other.row(kind)));
        }
        return new OutcomeCounts(sum, watches + other.watches, streams + other.streams, events + other.events);
    }

    /// Returns the counts of one kind, all 0 if it never occurred.
    public Row row(OperationKind kind) {
        return rows.getOrDefault(kind, new Row(0, 0, 0));
    }

    /// Returns the sum over all kinds.
    public Row total() {
        return rows.values().stream().reduce(new Row(0, 0, 0), Row::plus);
    }

    @Override
    public String toString() {
        var text = new StringBuilder(String.format("%-13s%10s%10s%10s%n", "", "answered", "refused", "unknown"));
        rows.forEach((kind, row) -> appendRow(text, kind.toString(), row));
        appendRow(text, "all", total());
        return text.append(String.format("%d watches on %d streams: %d events%n", watches, streams, events))
                .toString();
    }

    private static void appendRow(StringBuilder text, String name, Row row) {
        text.append(String.format("%-13s%10d%10d%10d%n", name, row.succeeded(), row.rejected(), row.unknown()));
    }
}
