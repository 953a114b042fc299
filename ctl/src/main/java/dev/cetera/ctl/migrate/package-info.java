/// Offline migration of v2 keys to v3, in the data directory of a stopped Cetera or etcd member. [V2StoreLoader] reads
/// the keys from the snapshot and the WAL, and [Migration] writes them to the backend.
@NullMarked
package dev.cetera.ctl.migrate;

import org.jspecify.annotations.NullMarked;
