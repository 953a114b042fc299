/// The key index: a log-structured merge tree with one entry for each revision of each key. It is derived from the
/// backend and can be rebuilt from it. `docs/design/key-index.md` gives the reasons.
///
/// Start at [KeyIndex]. The applier adds entries to a `MemTable`. [IndexMaintenance] writes full memtables to immutable
/// files (`Run`) and merges them. Readers use an [IndexSnapshot], which combines both kinds of `Layer`.
///
/// Entries are ordered by key, and the entries of one key from the newest revision to the oldest.
@NullMarked
package dev.cetera.index;

import org.jspecify.annotations.NullMarked;
