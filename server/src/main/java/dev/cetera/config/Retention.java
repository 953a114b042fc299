package dev.cetera.config;

/// How much key history auto-compaction keeps. Immutable.
public sealed interface Retention {
    /// Disables auto-compaction.
    Retention ALL = new All();

    /// Keeps all history.
    record All() implements Retention {}

    /// Keeps the history of a period of time.
    ///
    /// @param nanos the length of the period; positive
    record Period(long nanos) implements Retention {
        public Period {
            if (nanos <= 0) {
                throw new IllegalArgumentException("retention period must be positive, got " + nanos + " ns");
            }
        }
    }

    /// Keeps the most recent revisions.
    ///
    /// @param count the number of revisions; positive
    record Revisions(long count) implements Retention {
        public Revisions {
            if (count <= 0) {
                throw new IllegalArgumentException("retained revision count must be positive, got " + count);
            }
        }
    }
}
