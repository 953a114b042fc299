/// Test utilities shared by all modules: [Seeds] for randomized tests, [Await] for asynchronous conditions, and
/// [TestScope] for the artifacts of failed tests. Does not depend on Cetera.
@NullMarked
package dev.cetera.testkit;

import org.jspecify.annotations.NullMarked;
