/// Snapshots, continuous backups and restores.
@NullMarked
package dev.cetera.lab.interop.backup;

import org.jspecify.annotations.NullMarked;
