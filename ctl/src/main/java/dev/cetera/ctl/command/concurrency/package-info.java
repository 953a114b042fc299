@NullMarked
package dev.cetera.ctl.command.concurrency;

import org.jspecify.annotations.NullMarked;
