/// Mutation testing: verifies that the simulator detects bugs deliberately added to the product.
///
/// A [Mutation] is a small source edit that reproduces a past etcd bug or a plausible mistake. Mutations are stored as
/// diffs in this package's resources. [Mutant] applies the edit in memory, compiles the file, and reloads the product
/// with it. [Trial] runs the simulation seed by seed until it detects a violation. [MutationsCommand] does this for the
/// whole list.
///
/// A diff that no longer applies is also a failure, which keeps the list in sync with the code.
@NullMarked
package dev.cetera.lab.mutation;

import org.jspecify.annotations.NullMarked;
