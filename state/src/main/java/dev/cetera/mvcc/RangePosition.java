package dev.cetera.mvcc;

/// A range, and the point in the history at which it is read.
///
/// @param lastSub the last change of revision `revision` that the read sees; [#ALL_CHANGES] except within a transaction
/// @param count the number of keys in the range at that point; [#NOT_COUNTED] is allowed only with all changes
record RangePosition(RangeSpec spec, long revision, int lastSub, long count) {
    static final int ALL_CHANGES = Integer.MAX_VALUE;
    static final long NOT_COUNTED = -1;

    /// Returns the last revision at which a compaction keeps all that the read sees. Within a transaction it can see
    /// versions that a later change of the same revision supersedes.
    long oldestRevision() {
        return lastSub == ALL_CHANGES ? revision : revision - 1;
    }

    /// Returns the position of a range in a view, which it reads with all its changes.
    static RangePosition of(View view, RangeSpec spec) {
        long requestedRevision = spec.query().revision();
        return new RangePosition(
                spec, requestedRevision <= 0 ? view.revision() : requestedRevision, ALL_CHANGES, NOT_COUNTED);
    }
}
