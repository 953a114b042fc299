/// Compares the performance of Cetera's Java client with that of jetcd.
@NullMarked
package dev.cetera.lab.clientbench;

import org.jspecify.annotations.NullMarked;
