package dev.cetera.client;

/// Options for a delete.
///
/// @param previous whether the response includes the deleted key-value pairs
public record DeleteOption(Previous previous) {
    /// The response omits the deleted key-value pairs.
    public static final DeleteOption DEFAULTS = new DeleteOption(Previous.LEFT_OUT);

    /// Returns options that include the deleted key-value pairs in the response.
    public DeleteOption withPrevious() {
        return new DeleteOption(Previous.RETURNED);
    }
}
