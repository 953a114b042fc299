/// The client API, as other programs' clients and raw requests see it.
@NullMarked
package dev.cetera.lab.interop.api;

import org.jspecify.annotations.NullMarked;
