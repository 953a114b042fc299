/// The clients of `bin/lab compare recipes`: the same [Job]s through Cetera's client and through Curator.
///
/// Each side runs in a [ClientProcess]. Curator's has only the lab's own classes and Curator's libraries on its class
/// path, so code that both sides run uses nothing but the JDK. No other process of the lab has those libraries.
@NullMarked
package dev.cetera.lab.recipes;

import org.jspecify.annotations.NullMarked;
