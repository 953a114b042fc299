/// Tests and their fakes.
@NullMarked
package dev.cetera.golang;

import org.jspecify.annotations.NullMarked;
