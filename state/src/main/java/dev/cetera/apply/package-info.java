/// The only place where committed entries change state. [StateMachine] holds all replicated state. [StateMachine#apply]
/// dispatches on the request type and throws on an unknown one. It alone coordinates the stores: to revoke a lease, it
/// gets the keys from `lease`, deletes them in `mvcc`, and then removes the lease.
///
/// Every member applies the same entries and must reach the same state and the same errors. Nothing here therefore
/// reads a clock, a file that another member may lack, or a setting that may differ, unless etcd does the same.
@NullMarked
package dev.cetera.apply;

import org.jspecify.annotations.NullMarked;
