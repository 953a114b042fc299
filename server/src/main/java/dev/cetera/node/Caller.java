package dev.cetera.node;

import dev.cetera.auth.AuthInfo;
import dev.cetera.auth.AuthSnapshot;

/// On whose account something is asked of a member, as far as the service that took the call could find out.
public sealed interface Caller {
    /// The member itself, for work of its own.
    record Member() implements Caller {}

    /// Whoever it is gave no name.
    record Anonymous() implements Caller {}

    /// Whoever it is has a token that this member does not know: it has ended, is from before a restart, or never
    /// was one. Good for the renewal of leases alone.
    record Unknown() implements Caller {}

    /// A user who is known by a certificate, or by a token that is good as long as it is kept: the rights are
    /// those of the moment.
    record User(String user) implements Caller {}

    /// A user who is known by a token that says under which rights it was given.
    record UserAtRevision(String user, long revision) implements Caller {}

    /// The same with the rights of the moment, for what it has had since before they changed.
    default Caller ofNow() {
        return this instanceof UserAtRevision(var user, long _) ? new User(user) : this;
    }

    /// How this caller stands in the log, under the rights of one moment. What the member itself asks for is never
    /// too old: of a lease that ends while accounts change, etcd 3.4.27 and later delete the keys at once, others
    /// when it is asked for again.
    default AuthInfo under(AuthSnapshot authSnapshot) {
        return switch (this) {
            case Member() -> authSnapshot.enabled() ? new AuthInfo(AuthInfo.ROOT, Long.MAX_VALUE) : AuthInfo.NOBODY;
            case Anonymous() -> AuthInfo.NOBODY;
            case Unknown() -> AuthInfo.NOBODY;
            case User(var user) -> new AuthInfo(user, authSnapshot.revision());
            case UserAtRevision(var user, long revision) -> new AuthInfo(user, revision);
        };
    }
}
