@NullMarked
package dev.cetera.listener;

import org.jspecify.annotations.NullMarked;
