/// Tests every checker against valid histories from [dev.cetera.lab.check.RandomHistory], and against the same
/// histories with injected errors.
@NullMarked
package dev.cetera.lab.check;

import org.jspecify.annotations.NullMarked;
