@NullMarked
package dev.cetera.peer.codec;

import org.jspecify.annotations.NullMarked;
