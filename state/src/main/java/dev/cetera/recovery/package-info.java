/// What `ceteractl cluster recover` and a member share: the plan, the files through which they communicate, and
/// the [LogStatus], which says whether a member's log is complete.
@NullMarked
package dev.cetera.recovery;

import org.jspecify.annotations.NullMarked;
