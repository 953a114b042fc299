package dev.cetera.index;

import dev.cetera.schema.RecordSums;

/// A full memtable that waits to be written to a run. It holds whole revisions. Immutable.
///
/// @param bytes its size, as [IndexLimits#memTableBytes] measures it
/// @param sums the checksum of its records
record FrozenMemTable(MemTable.Root root, long bytes, RecordSums sums) {}
