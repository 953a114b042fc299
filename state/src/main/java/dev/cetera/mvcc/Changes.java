package dev.cetera.mvcc;

import java.util.List;

/// All changes of one revision, in order of execution.
///
/// @param revision the main revision of the changes; the unchanged store revision if there are no events
public record Changes(long revision, List<Event> events) {}
