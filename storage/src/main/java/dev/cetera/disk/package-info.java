/// The file system abstraction. Storage accesses files only through [Disk] and [DiskFile], so a whole member can run on
/// a fake disk that loses unsynced data, tears sectors, fills up and fails.
@NullMarked
package dev.cetera.disk;

import org.jspecify.annotations.NullMarked;
