@NullMarked
package dev.cetera.index;

import org.jspecify.annotations.NullMarked;
