package dev.cetera.raft;

/// The completion token of a [Ready.Write]. The caller passes it to [Raft#onPersisted] once that write and all earlier
/// ones are durable.
///
/// @param term the member's term when the write was issued
/// @param index the last log index when the write was issued
/// @param sequence the write's sequence number, starting at 1; reporting it also reports all earlier writes
public record Persisted(long term, long index, long sequence) {}
