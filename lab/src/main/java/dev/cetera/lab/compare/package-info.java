/// `bin/lab compare`: the measurements of docs/performance.md. Start at [CompareCommand].
@NullMarked
package dev.cetera.lab.compare;

import org.jspecify.annotations.NullMarked;
