@NullMarked
package dev.cetera.node.spi;

import org.jspecify.annotations.NullMarked;
