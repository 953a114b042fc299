@NullMarked
package dev.cetera.loop;

import org.jspecify.annotations.NullMarked;
