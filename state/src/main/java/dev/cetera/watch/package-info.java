/// Watches, as a state machine without threads, sockets or clocks.
///
/// The applier only appends each revision's changes to the [EventRing]. The [WatchHub], driven by one thread, does the
/// rest: it matches changes against [WatcherGroup]s (watchers with the same range and filter) and passes each watcher's
/// [Response]s to its stream's [WatchSink].
///
/// A watcher is **synced** (`IN_STEP`: fed from the ring, revision by revision), **waiting** (for a future revision) or
/// **unsynced** (`BEHIND`: it started at a past revision, or its client is not reading). Unsynced watchers are fed page
/// by page from the ring or, for older revisions, from the [HistorySource]. A page is a [CatchUp] and may be read on
/// any thread. A revision whose events do not fit in a page is a [Transfer], which is read and sent in parts.
///
/// One invariant makes the transitions exact: each watcher stores the next revision that it has not received. Every
/// matching event below that revision has been passed to its stream, and none at or above it. Only the hub's thread
/// advances the revision, together with the delivery, so each revision reaches a watcher exactly once, through either
/// the ring or a page.
@NullMarked
package dev.cetera.watch;

import org.jspecify.annotations.NullMarked;
