package dev.cetera.apply;

import java.io.IOException;

/// Thrown if this binary must not serve the cluster's version. The message is etcd's.
public final class IncompatibleVersionException extends IOException {
    private static final long serialVersionUID = 1;

    IncompatibleVersionException(String message) {
        super(message);
    }
}
