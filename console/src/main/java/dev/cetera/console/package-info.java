/// The web console's HTTP server: its guards, its routes and the files of the page.
@NullMarked
package dev.cetera.console;

import org.jspecify.annotations.NullMarked;
