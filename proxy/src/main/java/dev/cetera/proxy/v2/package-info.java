/// The v2 proxy of `--proxy`: a reverse proxy for the HTTP APIs of a cluster.
@NullMarked
package dev.cetera.proxy.v2;

import org.jspecify.annotations.NullMarked;
