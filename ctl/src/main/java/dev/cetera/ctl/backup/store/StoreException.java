package dev.cetera.ctl.backup.store;

import java.io.IOException;

/// Signals that an [ObjectStore] refused a request or did not respond.
public final class StoreException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean temporary;

    public StoreException(String message, boolean temporary) {
        super(message);
        this.temporary = temporary;
    }

    /// Whether the store is down or overloaded, as opposed to wrong credentials or settings.
    public boolean isTemporary() {
        return temporary;
    }
}
