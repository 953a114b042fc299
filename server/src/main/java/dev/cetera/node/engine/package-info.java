@NullMarked
package dev.cetera.node.engine;

import org.jspecify.annotations.NullMarked;
