/// The reference model of the store, simple and immutable by design. A [dev.cetera.lab.model.State] is the store at one
/// point in time; applying a request yields the next state and an outcome.
@NullMarked
package dev.cetera.lab.model;

import org.jspecify.annotations.NullMarked;
