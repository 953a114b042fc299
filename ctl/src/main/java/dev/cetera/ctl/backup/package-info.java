/// The files of a continuous backup, and the offline operations on them. [BackupWriter] appends to a backup directory,
/// [Catalog] reads what it holds, [Verification] checks it, and [Replay] builds the backend of a past revision.
/// `docs/design/backup.md` specifies the format, which later versions must keep reading.
@NullMarked
package dev.cetera.ctl.backup;

import org.jspecify.annotations.NullMarked;
