/// Runs `bin/lab compare` at a small scale.
@NullMarked
package dev.cetera.lab.compare;

import org.jspecify.annotations.NullMarked;
