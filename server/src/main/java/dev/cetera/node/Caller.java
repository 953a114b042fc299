package dev.cetera.node;

import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.AuthSnapshot;

/// The identity behind a request, as far as the receiving service could establish it. Immutable.
public sealed interface Caller {
    /// The member itself, for internal requests.
    record Member() implements Caller {}

    /// A client without credentials.
    record Anonymous() implements Caller {}

    /// A client whose token this member does not recognize: it has expired, predates a restart, or was never valid.
    /// It may only renew leases, below release 3.7.
    record Unknown() implements Caller {}

    /// A user identified by a certificate or by a token that stays valid while it is stored. The current
    /// permissions apply.
    record User(String user) implements Caller {}

    /// A user identified by a token that carries the auth revision at which it was issued.
    record UserAtRevision(String user, long revision) implements Caller {}

    /// Returns the same caller at the current auth revision, for a resource that it acquired before the permissions
    /// changed.
    default Caller atCurrentRevision() {
        return this instanceof UserAtRevision(var user, long _) ? new User(user) : this;
    }

    /// Returns this caller's identity for a log entry under the given auth state. The member's own requests are
    /// never stale: if a lease expires while users or roles change, etcd 3.4.27 and later delete its keys at once,
    /// and other releases only when the revocation is retried.
    default AuthInfo toAuthInfo(AuthSnapshot authSnapshot) {
        return switch (this) {
            case Member() ->
                authSnapshot.isEnabled() ? new AuthInfo(AuthInfo.ROOT, Long.MAX_VALUE) : AuthInfo.ANONYMOUS;
            case Anonymous() -> AuthInfo.ANONYMOUS;
            case Unknown() -> AuthInfo.ANONYMOUS;
            case User(var user) -> new AuthInfo(user, authSnapshot.revision());
            case UserAtRevision(var user, long revision) -> new AuthInfo(user, revision);
        };
    }
}
