/// The releases that the other members run, which decide how some entries are applied and what may be proposed.
@NullMarked
package dev.cetera.node.release;

import org.jspecify.annotations.NullMarked;
