/// Compatibility with the released commits 441248d, 6b7a59f8, 00a95e71, 257a48b1, 3d4bf894, cf4599a7, 738051a7,
/// edd2b6e3 and b1448aad: their Java API, command lines, output, endpoints, chart values and files.
///
/// The baselines are resources of this package. A listing has one section for each commit that added to it. Removing or
/// changing a line breaks a promise to users; additions to the product pass without an edit. The files that a commit
/// wrote are in the directory of its name.
///
/// At a release, append the new lines of the listings that the tests write to `lab/target/released/`. Add routes and
/// gRPC methods by hand.
@NullMarked
package dev.cetera.lab.released;

import org.jspecify.annotations.NullMarked;
