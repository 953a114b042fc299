/// Compatibility with the released commits: their Java API, command lines, endpoints and files. The baselines of
/// 441248d are at the top of the resources, and those of 6b7a59f8 in the directory of that name.
///
/// The baselines are resources of this package. Removing or changing one of their lines breaks a promise to users.
/// Additions to the product pass without an edit. To pin an addition, copy its lines from the listing that the tests
/// write to `lab/target/released/` into the resource of the same name; add a route or a gRPC method by hand.
///
/// To list a release, run the `main` method of `JavaApiTest` or `CommandLinesTest` with that release's jars ahead of
/// the test class path.
@NullMarked
package dev.cetera.lab.released;

import org.jspecify.annotations.NullMarked;
