/// The bolt file: one ordered map per bucket in a single file. The page format is bbolt's, so etcd and its tools can
/// open these files and vice versa.
///
/// Start at [Bolt]. Commits are copy-on-write: a commit never overwrites a page visible to an earlier one. It writes
/// new pages, syncs, writes the older of the two meta pages, and syncs again. Readers therefore need no lock, and a
/// power loss leaves either the old or the new state. `Page` reads and validates a page on disk, `Node` is a page being
/// modified, and `Tree` holds one bucket's nodes. `Spill` serializes nodes to pages, `Freelist` tracks unused pages,
/// and `CommitVersion` tracks the readers of each commit. In a large file, each commit also updates a `PageMap`, from
/// which the next open learns the free pages without reading the trees.
///
/// A transaction that is too large for memory [writes pages ahead][WriteTx#writeAhead] of its commit. Until the meta
/// page is written they are free pages to every reader, and after a crash.
///
/// A file with much free space shrinks online ([ShrinkPolicy]) in three steps. Any commit may perform them, and each is
/// crash-safe on its own:
///
/// 1. `PageRelocator` marks pages near the end for rewriting, as if they had been modified. They move toward the start
///    because the lowest free pages are allocated first, so this is an ordinary commit.
/// 2. `Spill` lowers the commit's high-water mark past the trailing free pages. A page is free only when it is
///    unreachable from both meta pages and from every version that has readers; pages released by the previous commit
///    are still pending. The older meta page therefore stays valid, and pages beyond the mark may be allocated again as
///    the file grows.
/// 3. Before a commit writes anything, `FileLength` truncates the file to the length that both meta pages and all
///    readers can access. Both marks are durable by then, so neither meta page ever points beyond the end of the file.
///
/// Every version has its own high-water mark and is never read at or beyond it. A memory mapping may therefore be
/// longer than the file and need not be recreated, although accessing the excess would crash the process.
@NullMarked
package dev.cetera.bolt;

import org.jspecify.annotations.NullMarked;
