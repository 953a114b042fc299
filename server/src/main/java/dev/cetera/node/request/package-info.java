@NullMarked
package dev.cetera.node.request;

import org.jspecify.annotations.NullMarked;
