@NullMarked
package dev.cetera.rpc.watch;

import org.jspecify.annotations.NullMarked;
