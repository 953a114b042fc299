package dev.cetera.node;

import java.io.IOException;

/// Reports why a member cannot start. The message matches etcd's where etcd has one. It must be self-contained, because
/// the operator sees nothing else.
public final class StartException extends IOException {
    private static final long serialVersionUID = 1;

    public StartException(String message) {
        super(message);
    }

    public StartException(String message, Throwable cause) {
        super(message, cause);
    }
}
