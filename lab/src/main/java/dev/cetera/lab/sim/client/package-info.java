/// The clients beside the workload: operators, v2 clients, and probes of reads and watches. Start at [SimEndpoints].
@NullMarked
package dev.cetera.lab.sim.client;

import org.jspecify.annotations.NullMarked;
