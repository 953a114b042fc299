package dev.cetera.lab.differential;

/// The credentials of a call.
sealed interface Caller {
    String ROOT = "root";

    /// No token.
    record Anonymous() implements Caller {}

    /// The last token that member `issuer` issued to the user, even if it is stale. If there is none, the user
    /// first logs in on that member.
    record User(String name, int issuer) implements Caller {}

    /// A token that no member has issued.
    record Forged(String token) implements Caller {}

    default boolean isRoot() {
        return this instanceof User user && user.name().equals(ROOT);
    }
}
