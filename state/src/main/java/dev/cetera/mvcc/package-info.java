/// The multi-version key-value store (MVCC), with etcd's semantics.
///
/// Start at [Store]. The applier modifies it through a [WriteTxn]; readers take a point-in-time [View]. The package
/// `index` holds the revisions of every key, `Tail` holds the key-values not yet committed to the bolt file, and the
/// file holds the rest. [Compaction] removes superseded revisions.
@NullMarked
package dev.cetera.mvcc;

import org.jspecify.annotations.NullMarked;
