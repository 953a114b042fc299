/// The Java client's recipes beside those of etcd's Go client.
@NullMarked
package dev.cetera.lab.interop.recipes;

import org.jspecify.annotations.NullMarked;
