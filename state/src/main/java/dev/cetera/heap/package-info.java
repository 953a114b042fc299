/// The division of the heap into budgets, and estimates of heap usage. Start at [HeapPlan].
@NullMarked
package dev.cetera.heap;

import org.jspecify.annotations.NullMarked;
