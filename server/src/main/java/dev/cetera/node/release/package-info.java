/// The releases that the other members run, which decide how some entries are applied and what may be proposed, and the
/// steps by which a cluster changes its release.
@NullMarked
package dev.cetera.node.release;

import org.jspecify.annotations.NullMarked;
