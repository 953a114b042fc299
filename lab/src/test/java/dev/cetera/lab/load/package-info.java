/// Unit tests of the load generator.
@NullMarked
package dev.cetera.lab.load;

import org.jspecify.annotations.NullMarked;
