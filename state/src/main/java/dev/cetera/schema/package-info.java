/// The backend: the buckets of a member's bolt file, and the changes waiting to be committed to it.
///
/// Start at [Backend]. The applier makes changes in memory, the committer writes all accumulated changes in one
/// transaction together with the index of the last entry, and readers see a merged view of both. [Bucket] lists the
/// buckets. [Revision] and [KeyValue] are the key and value formats of bucket `key`, the one that grows.
@NullMarked
package dev.cetera.schema;

import org.jspecify.annotations.NullMarked;
