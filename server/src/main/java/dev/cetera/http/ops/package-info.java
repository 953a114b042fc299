@NullMarked
package dev.cetera.http.ops;

import org.jspecify.annotations.NullMarked;
