@NullMarked
package dev.cetera.peer.api;

import org.jspecify.annotations.NullMarked;
