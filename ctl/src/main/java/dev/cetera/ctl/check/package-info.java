/// What `check` does: a [LoadProfile] is put on a cluster by [LoadGenerator], as fast as a [RateLimiter] lets them, and
/// judged by its [LatencySamples].
@NullMarked
package dev.cetera.ctl.check;

import org.jspecify.annotations.NullMarked;
