/// Turns keys and values into text that is safe to display. Has no I/O.
@NullMarked
package dev.cetera.console.value;

import org.jspecify.annotations.NullMarked;
