/// The listeners of a member, which bind addresses and build the pipeline of each connection.
///
/// Start with [MuxListener], which serves gRPC and plain HTTP on one socket for clients or peers; [ProtocolDetector]
/// selects the pipeline from the first bytes. [HttpListener] serves HTTP only. With TLS, [TlsDetector] and
/// [ClientCertVerifier] run first.
///
/// Client and peer ports are bound before the member starts, so an address in use is detected before anything is
/// written to disk. [StartupHold] makes client connections wait until the member can serve them; until then, HTTP
/// requests from peers follow the [MuxListener.StartupPolicy].
///
/// The peer port serves `/version` as soon as it is bound, because a cluster requests that from a joining member. A
/// member without data rejects other requests at once; otherwise initial members that request `/members` from each
/// other would wait in vain.
@NullMarked
package dev.cetera.listener;

import org.jspecify.annotations.NullMarked;
