/// Mutation testing: verifies that the simulator detects bugs deliberately added to the product.
///
/// A [Mutation] is a small source edit that reproduces a past etcd bug or a plausible mistake. Mutations are stored as
/// diffs in this package's resources. [Mutant] applies the edit in memory, compiles the file, and reloads the product
/// with it. [MutationDetectionTest] then simulates one seed after another until a check fails.
///
/// [MutationsTest] only verifies that each diff still applies, which is cheap enough for every build.
///
/// The test prints the first seed that detects each mutation. A change to the product can change what every seed does,
/// so prefer a mutation that an early seed detects, and set its limit at least ten times higher. If the bug needs a
/// variation that few seeds have, such as auth, add a hunk in `lab` that selects it for every seed. The run without
/// the mutation keeps that hunk.
///
/// Two kinds of bug are left to other tests:
///
/// - Raft bugs that whole members rarely hit. The `raft` module's own tests catch them at once.
/// - Bugs in system calls, which the simulator replaces. `DiskContractTest` holds the real and the fake disk to one
///   contract.
@NullMarked
package dev.cetera.lab.mutation;

import org.jspecify.annotations.NullMarked;
