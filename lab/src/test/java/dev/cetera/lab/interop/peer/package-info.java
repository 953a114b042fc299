/// The peer protocol: invalid input, snapshots and catching up.
@NullMarked
package dev.cetera.lab.interop.peer;

import org.jspecify.annotations.NullMarked;
