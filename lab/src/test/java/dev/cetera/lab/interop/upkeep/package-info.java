/// Long-lived clusters: renewals, rotations and failures of DNS.
@NullMarked
package dev.cetera.lab.interop.upkeep;

import org.jspecify.annotations.NullMarked;
