/// The web console's HTTP server: request guards, routes and static files.
@NullMarked
package dev.cetera.console;

import org.jspecify.annotations.NullMarked;
