@NullMarked
package dev.cetera.node.raft;

import org.jspecify.annotations.NullMarked;
