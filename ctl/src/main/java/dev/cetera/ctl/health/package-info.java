/// Determines which members serve, for `cluster check` and the `service` commands. [HealthQuery] is the entry point.
@NullMarked
package dev.cetera.ctl.health;

import org.jspecify.annotations.NullMarked;
