/// etcd's role-based access control: users, roles and their permissions on keys. Start at [AuthStore], which is
/// replicated and persisted. [AuthSnapshot] is a point-in-time view of it that any thread may query. [Authorization] is
/// the only place that defines the permissions a request requires, at every nesting level of a transaction. A member
/// checks them before it proposes or reads, and `apply` checks them again before it changes state.
///
/// The two checks differ. At apply time all members, including those running etcd, must reject the same requests, so
/// the rules of the etcd members' release are used, with their gaps. The gaps are closed when a request is received,
/// where each member decides independently. An admitted request carries the auth revision at which it was authorized,
/// and is rejected if it is applied at another revision.
///
/// The package does not write to storage (it returns rows to `apply`) and reads no clock. It reports token changes to a
/// [TokenListener].
@NullMarked
package dev.cetera.auth;

import org.jspecify.annotations.NullMarked;
