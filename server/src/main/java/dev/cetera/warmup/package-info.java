/// The client load with which a member warms up, and with which the AOT cache is trained. Start at [Workload].
@NullMarked
package dev.cetera.warmup;

import org.jspecify.annotations.NullMarked;
