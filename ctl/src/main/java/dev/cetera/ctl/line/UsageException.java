package dev.cetera.ctl.line;

/// Signals an invalid command line. The message matches etcdctl's.
public final class UsageException extends Exception {
    private static final long serialVersionUID = 1;

    UsageException(String message) {
        super(message);
    }
}
