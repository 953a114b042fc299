/// Interoperability tests of a running server with third-party programs: jetcd, etcdctl, and a real etcd that opens its
/// files.
///
/// The server runs alone or among etcd members. The tests cover mixed clusters with and without TLS, upgrades,
/// handovers and misbehaving peers. The `etcd` on the `PATH` is Debian's 3.4. `CETERA_ETCD_BINARIES` may list more
/// directories, separated by colons, each containing an `etcd`. A 3.2 or 3.3 among them is upgraded to Cetera under
/// load.
///
/// The server is `bin/cetera`; `-Dcetera.server=etcd` substitutes a real etcd, to validate the tests themselves.
@NullMarked
package dev.cetera.lab.interop;

import org.jspecify.annotations.NullMarked;
