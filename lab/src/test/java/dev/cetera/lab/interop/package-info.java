/// Interoperability tests of a running server with third-party programs: jetcd, etcdctl, and a real etcd that opens its
/// files. The subpackages have the tests by topic, and this one their common tools.
///
/// The server runs alone or among etcd members. The tests cover mixed clusters with and without TLS, upgrades,
/// handovers and misbehaving peers. The `etcd` on the `PATH` is Debian's 3.4. `bin/reference` installs the other
/// releases. `CETERA_ETCD_BINARIES` may list directories, separated by colons, each containing an `etcd`; they replace
/// the 3.2 and 3.3 that are upgraded to Cetera under load.
///
/// The server is `bin/cetera`; `-Dcetera.server=etcd` substitutes a real etcd, to validate the tests themselves.
@NullMarked
package dev.cetera.lab.interop;

import org.jspecify.annotations.NullMarked;
