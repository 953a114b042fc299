package dev.cetera.ctl.backup.store;

import java.io.IOException;

/// Signals that an object is encrypted, and that none of the given identities, if any, can decrypt it.
public final class WrongIdentityException extends IOException {
    private static final long serialVersionUID = 1;

    WrongIdentityException(String message) {
        super(message);
    }
}
