/// The commands `export`, `diff` and `import`, on real members.
@NullMarked
package dev.cetera.lab.transfer;

import org.jspecify.annotations.NullMarked;
