package dev.cetera.ctl.backup;

/// A member's response to `HashKV`. Immutable.
///
/// @param revision the revision up to which the member hashed
/// @param compactRevision the member's compaction revision at that time, on which the hash depends; zero or negative if
///     it had not compacted
public record RecordedHash(long revision, long compactRevision, int hash) {}
