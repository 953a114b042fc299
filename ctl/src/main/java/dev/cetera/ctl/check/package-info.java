/// Load generation for the `check` commands.
///
/// Start with [LoadGenerator], which applies a [LoadProfile] at the pace of a [RateLimiter] and records
/// [LatencySamples]. Its clients run concurrently and share the limiter and the samples.
@NullMarked
package dev.cetera.ctl.check;

import org.jspecify.annotations.NullMarked;
