/// The two promises of `CONTRIBUTING.md`: to the programs of commit 9916b65f, and to the data of every released commit.
///
/// [dev.cetera.testkit.ReleasedApi] has the listing of the Java API, command lines, output, endpoints and chart values.
/// At a release, replace its sections by those that the tests write, and add routes and gRPC methods by hand.
///
/// The files that a commit wrote are resources of this package, in the directory of its name.
@NullMarked
package dev.cetera.lab.released;

import org.jspecify.annotations.NullMarked;
