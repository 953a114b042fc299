/// Unit tests of the load generator. Use `bin/lab bench` to run loads against real servers.
@NullMarked
package dev.cetera.lab.load;

import org.jspecify.annotations.NullMarked;
