package dev.cetera.mvcc;

import dev.cetera.api.Refusal;

/// The result of applying an entry or of reading at a revision. Every member must reach the same result, so an error is
/// a value rather than an exception.
public sealed interface Outcome<T> {
    record Success<T>(T value) implements Outcome<T> {}

    /// The operation was rejected.
    ///
    /// @param reason the error; [Refusal#COMPACTED] or [Refusal#FUTURE_REVISION] for an unreadable revision
    record Refused<T>(Refusal reason) implements Outcome<T> {}
}
