/// The files of a continuous backup, and the offline operations on them. [BackupWriter] appends to a backup directory,
/// [Catalog] reads what it holds, [Verification] checks it, and [Replay] builds the backend of a past revision.
/// `FileNames`, `SegmentHeader` and `Records` specify format 1, which later versions must keep reading. Integers are
/// big-endian, times are Unix milliseconds, checksums are CRC-32C, and sizes are in bytes.
@NullMarked
package dev.cetera.ctl.backup;

import org.jspecify.annotations.NullMarked;
