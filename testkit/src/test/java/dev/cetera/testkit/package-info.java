/// Tests of the test utilities.
@NullMarked
package dev.cetera.testkit;

import org.jspecify.annotations.NullMarked;
