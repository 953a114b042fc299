/// The entry point of the lab: [Lab] is the main class of `bin/lab`.
@NullMarked
package dev.cetera.lab;

import org.jspecify.annotations.NullMarked;
