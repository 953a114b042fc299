package dev.cetera.raftpb;

/// Signals that bytes cannot be decoded as the expected message. The text matches that of etcd's decoder, if it has
/// one.
public final class MalformedException extends Exception {
    private static final long serialVersionUID = 1;

    private final String reason;

    public MalformedException(String reason) {
        super(reason);
        this.reason = reason;
    }

    @Override
    public String getMessage() {
        return reason;
    }
}
