package dev.cetera.client;

/// A key and its value at a revision.
///
/// @param createRevision the revision of the put that created the key after its last deletion; 0 in delete events
/// @param modRevision the revision of the change that produced this state
/// @param version 1 on creation, incremented by each later put; 0 in delete events
/// @param lease the ID of the lease whose end deletes the key; 0 for none
public record KeyValue(Key key, Value value, long createRevision, long modRevision, long version, long lease) {}
