/// Backups in an object store: format 2, for S3 and for encryption. [ArchiveWriter] seals the log into a local [Spool],
/// [Uploader] copies that to the store, and [ArchiveCatalog] and [ObjectCache] present the store to the readers of
/// format 1. Later versions must keep reading the format. `docs/design/backup.md` gives its reasons.
///
/// | Object | Contents |
/// |---|---|
/// | `backup.format` | The line `cetera backup format 2, plain` or `cetera backup format 2, age` |
/// | `log-SEQUENCE-CHAIN-REVISION.seg` | An `Envelope`, then a segment of format 1 |
/// | `snapshot-CHAIN-REVISION-TIME-FINGERPRINT.db`, `.db.age` | A snapshot as in format 1 |
/// | `backup.lock` | In a directory only: locked while a name is tested and taken |
/// | `*.part` | In a directory only: files before their rename |
///
/// Any other text in `backup.format` is refused. In an encrypted archive, each segment and snapshot is an age file.
///
/// `SEQUENCE` has 12 decimal digits, and counts from 1 across all chains. In a log object's name, `CHAIN` and
/// `REVISION` are where the *previous* object ended, and 0 for the first. `FINGERPRINT` has 16 hex digits: the auth
/// fingerprint, XORed with the first 8 bytes of the SHA-256 of the *recipients*, which are the sorted public keys,
/// joined by commas.
@NullMarked
package dev.cetera.ctl.backup.archive;

import org.jspecify.annotations.NullMarked;
