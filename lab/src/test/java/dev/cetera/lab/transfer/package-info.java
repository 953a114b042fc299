/// The commands `export`, `diff` and `import`, and `backup revert`, on real members.
@NullMarked
package dev.cetera.lab.transfer;

import org.jspecify.annotations.NullMarked;
