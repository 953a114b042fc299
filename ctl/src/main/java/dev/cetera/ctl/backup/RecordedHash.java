package dev.cetera.ctl.backup;

/// A member's response to `HashKV`. Immutable.
///
/// @param revision the revision up to which the member hashed
/// @param compactRevision the member's compaction revision then, on which the hash depends; not positive for none
public record RecordedHash(long revision, long compactRevision, int hash) {}
