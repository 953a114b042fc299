package dev.cetera.ctl.print;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Builds a [Table] column by column, so that each title is declared with its cell function. Confined to one thread.
final class Columns<T> {
    private final List<String> titles = new ArrayList<>();
    private final List<Function<T, Object>> cells = new ArrayList<>();

    Columns<T> add(String title, Function<T, Object> cell) {
        titles.add(title);
        cells.add(cell);
        return this;
    }

    Columns<T> addIf(boolean shown, String title, Function<T, Object> cell) {
        return shown ? add(title, cell) : this;
    }

    Table table(List<T> rows) {
        return new Table(
                titles,
                rows.stream()
                        .map(row -> cells.stream()
                                .map(cell -> String.valueOf(cell.apply(row)))
                                .toList())
                        .toList());
    }
}
