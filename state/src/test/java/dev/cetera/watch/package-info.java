/// Tests of the watch hub and its components against reference models.
@NullMarked
package dev.cetera.watch;

import org.jspecify.annotations.NullMarked;
