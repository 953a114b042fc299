/// Automatic repair, and the recovery of a lost quorum.
@NullMarked
package dev.cetera.lab.interop.autopilot;

import org.jspecify.annotations.NullMarked;
