@NullMarked
package dev.cetera.ctl.command.auth;

import org.jspecify.annotations.NullMarked;
