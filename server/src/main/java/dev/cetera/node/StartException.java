package dev.cetera.node;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Reports why a member cannot start. The message matches etcd's where etcd has one. It must be self-contained, because
/// the operator sees nothing else.
public final class StartException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean dataDamaged;

    public StartException(String message) {
        this(message, null, false);
    }

    public StartException(String message, Throwable cause) {
        this(message, cause, false);
    }

    private StartException(String message, @Nullable Throwable cause, boolean dataDamaged) {
        super(message, cause);
        this.dataDamaged = dataDamaged;
    }

    /// Creates the exception for files that are incomplete or contradict each other or the cluster.
    public static StartException damaged(String message) {
        return new StartException(message, null, true);
    }

    public static StartException damaged(String message, Throwable cause) {
        return new StartException(message, cause, true);
    }

    /// Returns whether a new data directory would repair the member.
    public boolean isDataDamaged() {
        return dataDamaged;
    }
}
