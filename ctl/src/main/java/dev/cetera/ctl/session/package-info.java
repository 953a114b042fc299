@NullMarked
package dev.cetera.ctl.session;

import org.jspecify.annotations.NullMarked;
