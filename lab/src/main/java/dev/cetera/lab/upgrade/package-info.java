/// Measures how long clients cannot write during a rolling upgrade. Start at [UpgradeCommand].
@NullMarked
package dev.cetera.lab.upgrade;

import org.jspecify.annotations.NullMarked;
