/// What `ceteractl cluster recover` and a member share: the plan, and the files through which they communicate.
@NullMarked
package dev.cetera.recovery;

import org.jspecify.annotations.NullMarked;
