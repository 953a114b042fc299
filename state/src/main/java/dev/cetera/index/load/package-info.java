/// Builds the key index from the backend's records, and checks one against the other.
///
/// Start at [IndexLoader]. [IndexKeys] maps records to entries, and [RecordVerifier] compares their checksums.
@NullMarked
package dev.cetera.index.load;

import org.jspecify.annotations.NullMarked;
