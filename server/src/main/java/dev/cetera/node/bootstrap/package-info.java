@NullMarked
package dev.cetera.node.bootstrap;

import org.jspecify.annotations.NullMarked;
