/// Calls to members that return the protobuf responses unchanged.
///
/// Start with [Rpc], which wraps the client's transport and reports failures with etcdctl's messages. [Target] holds
/// the connection settings, and [ConnectionDiagnosis] explains why an endpoint is unreachable.
@NullMarked
package dev.cetera.ctl.rpc;

import org.jspecify.annotations.NullMarked;
