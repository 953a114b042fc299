/// Tests and their fakes.
@NullMarked
package dev.cetera.launcher;

import org.jspecify.annotations.NullMarked;
