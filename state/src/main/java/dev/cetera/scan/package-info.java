/// Lets the caller of a long read pause or abort it. Start at [ScanMeter].
@NullMarked
package dev.cetera.scan;

import org.jspecify.annotations.NullMarked;
