/// Reads the past of a store from a snapshot, a copied backend or a continuous backup, without a server. Start with
/// [StoredHistory], which streams the rows of all three.
@NullMarked
package dev.cetera.ctl.past;

import org.jspecify.annotations.NullMarked;
