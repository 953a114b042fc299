/// The plan of an import, its transaction and its undo file. Only the v3 API is used, so any etcd release will do.
@NullMarked
package dev.cetera.ctl.transfer;

import org.jspecify.annotations.NullMarked;
