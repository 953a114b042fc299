@NullMarked
package dev.cetera.lab.differential;

import org.jspecify.annotations.NullMarked;
