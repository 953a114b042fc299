/// Tests of the state machine on an in-memory disk.
@NullMarked
package dev.cetera.apply;

import org.jspecify.annotations.NullMarked;
