@NullMarked
package dev.cetera.net;

import org.jspecify.annotations.NullMarked;
