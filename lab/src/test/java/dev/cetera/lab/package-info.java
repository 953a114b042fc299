/// Tests of rules that apply to the whole source tree.
@NullMarked
package dev.cetera.lab;

import org.jspecify.annotations.NullMarked;
