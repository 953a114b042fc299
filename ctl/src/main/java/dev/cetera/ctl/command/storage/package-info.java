@NullMarked
package dev.cetera.ctl.command.storage;

import org.jspecify.annotations.NullMarked;
