@NullMarked
package dev.cetera.node.lease;

import org.jspecify.annotations.NullMarked;
