package dev.cetera.rpc;

import dev.cetera.version.Feature;
import dev.cetera.version.Version;

/// When a method requires an authenticated caller. [MethodTraits] assigns one to each method.
public enum AuthPolicy {
    /// A token is always resolved. At release 3.3, an invalid one is refused even while authentication is disabled.
    ALWAYS,
    /// Like [#ALWAYS], but errors have the raw form that the Maintenance service uses.
    RAW,
    /// [#RAW] at release 3.3, then [#ALWAYS].
    RAW_IN_3_3,
    /// [#NEVER] at release 3.3, then [#WHEN_ENABLED].
    OPEN_IN_3_3,
    /// A token is resolved only while authentication is enabled.
    WHEN_ENABLED,
    /// Like [#WHEN_ENABLED], but a call with an invalid token proceeds as [dev.cetera.node.Caller.Unknown]. From
    /// release 3.7, [#PER_MESSAGE].
    LENIENT,
    /// The service itself authenticates each request on the stream.
    PER_MESSAGE,
    /// No authentication: the method exposes nothing sensitive, or checks credentials itself.
    NEVER;

    /// Returns the effective policy at the presented release.
    public AuthPolicy atRelease(Version release) {
        return switch (this) {
            case RAW_IN_3_3 -> Feature.CODED_AUTH_ERRORS.in(release) ? ALWAYS : RAW;
            case OPEN_IN_3_3 -> Feature.STATUS_NEEDS_USER.in(release) ? WHEN_ENABLED : NEVER;
            case LENIENT -> Feature.RENEWAL_NEEDS_VALID_TOKEN.in(release) ? PER_MESSAGE : this;
            default -> this;
        };
    }

    public boolean appliesOnlyWhenEnabled() {
        return this == WHEN_ENABLED || this == LENIENT;
    }
}
