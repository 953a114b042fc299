/// Returns a prefix of a live cluster to a past state. [RevertPlan] compares the past keys with the live ones, and
/// [Reverter] carries out its steps in guarded transactions.
@NullMarked
package dev.cetera.ctl.backup.revert;

import org.jspecify.annotations.NullMarked;
