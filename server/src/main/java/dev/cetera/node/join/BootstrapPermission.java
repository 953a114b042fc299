package dev.cetera.node.join;

/// Whether a member without data may take part in the bootstrap of a cluster. It may always join one. Immutable.
public sealed interface BootstrapPermission {
    /// The member may bootstrap a cluster.
    record Allowed() implements BootstrapPermission {}

    /// The member must not bootstrap a cluster.
    ///
    /// @param message the reason and the remedy, for the operator
    record Refused(String message) implements BootstrapPermission {}
}
