package dev.cetera.node;

/// Signals that this member was permanently removed from its cluster. This is not a failure. The application that
/// started the member should close it normally; the server program exits with code 0.
public final class RemovedException extends Exception {
    private static final long serialVersionUID = 1;

    public RemovedException() {
        super("the member has been permanently removed from the cluster");
    }
}
