package dev.cetera.client;

/// Options for a delete.
///
/// @param previous whether the response includes the deleted key-value pairs
public record DeleteOption(Previous previous) {
    public static final DeleteOption DEFAULTS = new DeleteOption(Previous.LEFT_OUT);

    public DeleteOption withPrevious() {
        return new DeleteOption(Previous.RETURNED);
    }
}
