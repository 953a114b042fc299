@NullMarked
package dev.cetera.ctl.command.kv;

import org.jspecify.annotations.NullMarked;
