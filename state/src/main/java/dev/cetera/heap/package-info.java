/// Estimates of heap usage, shared by everything that accounts for memory. Start at [HeapSize].
@NullMarked
package dev.cetera.heap;

import org.jspecify.annotations.NullMarked;
