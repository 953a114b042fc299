/// Divides the cases of a test among the tiers that `docs/testing.md` describes.
@NullMarked
package dev.cetera.lab.tier;

import org.jspecify.annotations.NullMarked;
