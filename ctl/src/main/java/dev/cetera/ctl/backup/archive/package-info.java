/// Backups in an object store: format 2, for S3 and for encryption. [ArchiveWriter] seals the log into a local [Spool],
/// [Uploader] copies that to the store, and [ArchiveCatalog] and [ObjectCache] present the store to the readers of
/// format 1. `docs/design/backup.md` specifies the format, which later versions must keep reading.
@NullMarked
package dev.cetera.ctl.backup.archive;

import org.jspecify.annotations.NullMarked;
