/// Mutation testing: verifies that the simulator detects bugs deliberately added to the product.
///
/// A [Mutation] is a small source edit that reproduces a past etcd bug or a plausible mistake. Mutations are stored as
/// diffs in this package's resources. [Mutant] applies the edit in memory, compiles the file, and reloads the product
/// with it. [MutationDetectionTest] then simulates one seed after another until a check fails.
///
/// [MutationsTest] only verifies that each diff still applies, which is cheap enough for every build.
@NullMarked
package dev.cetera.lab.mutation;

import org.jspecify.annotations.NullMarked;
