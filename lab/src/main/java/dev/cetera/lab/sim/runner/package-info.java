/// The `bin/lab sim` command.
///
/// Start at [SimCommand]. [Seeds] runs many simulations on all processors. A failing seed writes [SimEvidence] and
/// prints how to replay it; [SeedWatchdog] detects seeds that do not terminate.
@NullMarked
package dev.cetera.lab.sim.runner;

import org.jspecify.annotations.NullMarked;
