@NullMarked
package dev.cetera.ctl.command.cluster;

import org.jspecify.annotations.NullMarked;
