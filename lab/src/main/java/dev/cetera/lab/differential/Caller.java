package dev.cetera.lab.differential;

/// The credentials of a call.
sealed interface Caller {
    String ROOT = "root";

    /// No token.
    record Anonymous() implements Caller {}

    /// The last token that member `issuer` gave to the user, even if it has become stale. Without one, the user logs in
    /// there first.
    record User(String name, int issuer) implements Caller {}

    /// A token that no member has issued.
    record Forged(String token) implements Caller {}

    default boolean isRoot() {
        return this instanceof User user && user.name().equals(ROOT);
    }
}
