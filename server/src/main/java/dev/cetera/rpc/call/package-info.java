@NullMarked
package dev.cetera.rpc.call;

import org.jspecify.annotations.NullMarked;
