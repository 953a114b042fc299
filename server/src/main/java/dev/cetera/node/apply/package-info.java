@NullMarked
package dev.cetera.node.apply;

import org.jspecify.annotations.NullMarked;
