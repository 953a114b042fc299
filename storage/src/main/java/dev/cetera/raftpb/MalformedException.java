package dev.cetera.raftpb;

/// Signals that bytes cannot be decoded as the expected message. The text matches that of etcd's decoder, if it has
/// one.
public final class MalformedException extends Exception {
    private static final long serialVersionUID = 1;

    private final String what;

    public MalformedException(String what) {
        super(what);
        this.what = what;
    }

    @Override
    public String getMessage() {
        return what;
    }
}
