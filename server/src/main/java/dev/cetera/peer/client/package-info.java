@NullMarked
package dev.cetera.peer.client;

import org.jspecify.annotations.NullMarked;
