@NullMarked
package dev.cetera.http2;

import org.jspecify.annotations.NullMarked;
