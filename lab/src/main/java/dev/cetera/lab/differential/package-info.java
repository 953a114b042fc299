/// Differential testing: runs one history through a mixed cluster and through an all-Go cluster, and compares them.
///
/// [HistoryGenerator] derives a [Script] from a seed, [Replay] runs it on two [Deployment]s, and [Shrinker] shortens a
/// script that fails. [KnownDifference] lists the deliberate differences. Start at [DifferentialCommand].
@NullMarked
package dev.cetera.lab.differential;

import org.jspecify.annotations.NullMarked;
