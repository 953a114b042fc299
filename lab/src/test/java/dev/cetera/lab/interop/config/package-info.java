/// Flags, discovery and log settings of the server program.
@NullMarked
package dev.cetera.lab.interop.config;

import org.jspecify.annotations.NullMarked;
