package dev.cetera.rpc.call;

import dev.cetera.node.Caller;
import dev.cetera.rpc.ClientConnection;

/// The origin of a request. Immutable.
///
/// @param user the authenticated user, or empty
public record Client(String user, ClientConnection connection) {
    /// The source of a client's name.
    public enum Kind {
        USER,
        CERTIFICATE,
        ADDRESS
    }

    public static Client of(Caller caller, ClientConnection connection) {
        var user = switch (caller) {
            case Caller.User(var name) -> name;
            case Caller.UserAtRevision(var name, long _) -> name;
            case Caller.Member(), Caller.Anonymous(), Caller.Unknown() -> "";
        };
        return new Client(user, connection);
    }

    public Kind kind() {
        if (!user.isEmpty()) {
            return Kind.USER;
        }
        return connection.certificateName().isEmpty() ? Kind.ADDRESS : Kind.CERTIFICATE;
    }

    /// Returns the user, or else the certificate's common name, or else the IP address.
    public String name() {
        return switch (kind()) {
            case USER -> user;
            case CERTIFICATE -> connection.certificateName();
            case ADDRESS -> connection.host();
        };
    }
}
