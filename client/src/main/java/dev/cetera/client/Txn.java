package dev.cetera.client;

import java.util.List;
import java.util.stream.Stream;

/// A transaction. If all comparisons hold, the `success` operations run; otherwise the `failure` operations do, all at
/// one revision. Transactions nest: one can be an operation of another.
///
/// ```java
/// var made = kv.commit(Txn.when(Compare.missing(key))
///         .then(Op.put(key, value))
///         .otherwise(Op.get(key)));
/// ```
///
/// @param compares the conditions that must all hold for `success`; if empty, `success` always runs
public record Txn(List<Compare> compares, List<Op> success, List<Op> failure) implements Op {
    public Txn {
        compares = List.copyOf(compares);
        success = List.copyOf(success);
        failure = List.copyOf(failure);
    }

    /// Starts a transaction with the given conditions. With none, the operations of [#then] always run.
    public static Txn when(Compare... compares) {
        return new Txn(List.of(compares), List.of(), List.of());
    }

    /// Returns an unconditional transaction of the given operations.
    public static Txn of(Op... ops) {
        return new Txn(List.of(), List.of(ops), List.of());
    }

    /// Returns a copy with additional conditions.
    public Txn and(Compare... additional) {
        return new Txn(concat(compares, additional), success, failure);
    }

    /// Returns a copy with `ops` appended to the branch that runs if all conditions hold.
    public Txn then(Op... ops) {
        return new Txn(compares, concat(success, ops), failure);
    }

    /// Returns a copy with `ops` appended to the branch that runs if any condition fails.
    public Txn otherwise(Op... ops) {
        return new Txn(compares, success, concat(failure, ops));
    }

    private static <T> List<T> concat(List<T> existing, T[] additional) {
        return Stream.concat(existing.stream(), Stream.of(additional)).toList();
    }
}
