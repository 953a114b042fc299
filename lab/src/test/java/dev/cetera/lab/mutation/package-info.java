/// Tests that mutations apply and that the simulator detects them.
@NullMarked
package dev.cetera.lab.mutation;

import org.jspecify.annotations.NullMarked;
