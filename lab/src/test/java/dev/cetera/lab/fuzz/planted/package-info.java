/// A parser with a planted bug. It has its own package because Jazzer does not instrument the package of the
/// targets.
@NullMarked
package dev.cetera.lab.fuzz.planted;

import org.jspecify.annotations.NullMarked;
