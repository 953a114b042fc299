/// Members with small heaps under loads that exceed their budgets.
@NullMarked
package dev.cetera.lab.interop.memory;

import org.jspecify.annotations.NullMarked;
