@NullMarked
package dev.cetera.node.snapshot;

import org.jspecify.annotations.NullMarked;
