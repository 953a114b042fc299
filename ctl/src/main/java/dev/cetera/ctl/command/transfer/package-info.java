/// The commands `export`, `diff` and `import`.
@NullMarked
package dev.cetera.ctl.command.transfer;

import org.jspecify.annotations.NullMarked;
