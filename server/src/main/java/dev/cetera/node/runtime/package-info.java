@NullMarked
package dev.cetera.node.runtime;

import org.jspecify.annotations.NullMarked;
