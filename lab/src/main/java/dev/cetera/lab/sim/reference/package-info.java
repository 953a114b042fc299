/// What the members must agree on, and the checks of logs, tokens and responses against it. Start at [ReferenceLog].
@NullMarked
package dev.cetera.lab.sim.reference;

import org.jspecify.annotations.NullMarked;
