package dev.cetera.auth;

import dev.cetera.api.etcdserverpb.RequestHeader;

/// The identity under which a request runs, as recorded in the header of a proposal. Immutable.
///
/// @param user the user name; empty if unauthenticated
/// @param revision the auth revision at which the request was authorized; 0 if unauthenticated
public record AuthInfo(String user, long revision) {
    public static final AuthInfo ANONYMOUS = new AuthInfo("", 0);

    /// The name of the superuser and of the role that has all permissions.
    public static final String ROOT = "root";

    public static AuthInfo of(RequestHeader header) {
        return header.getUsername().isEmpty() && header.getAuthRevision() == 0
                ? ANONYMOUS
                : new AuthInfo(header.getUsername(), header.getAuthRevision());
    }
}
