/// The signal handlers of the member, the proxies and `ceteractl`.
@NullMarked
package dev.cetera.signal;

import org.jspecify.annotations.NullMarked;
