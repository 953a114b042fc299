@NullMarked
package dev.cetera.warmup;

import org.jspecify.annotations.NullMarked;
