/// The check of the paths that the member, the proxies and `ceteractl` create.
@NullMarked
package dev.cetera.paths;

import org.jspecify.annotations.NullMarked;
