package dev.cetera.node.spi;

import dev.cetera.api.Refusal;
import java.io.IOException;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/// Signals that a request to another member failed or got an invalid response. The message is meant for the log.
public final class PeerException extends IOException {
    private static final long serialVersionUID = 1;

    private final @Nullable Refusal refusal;

    public PeerException(String message) {
        this(message, (Refusal) null);
    }

    public PeerException(String message, Throwable cause) {
        super(message, cause);
        refusal = null;
    }

    /// Creates an exception for an error response.
    ///
    /// @param refusal the error that the member returned, or null if it is not a known one
    public PeerException(String message, @Nullable Refusal refusal) {
        super(message);
        this.refusal = refusal;
    }

    /// Converts the failure of a peer request's future to a `PeerException`.
    public static PeerException of(Throwable thrown) {
        var cause = thrown instanceof CompletionException wrapped && wrapped.getCause() != null
                ? wrapped.getCause()
                : thrown;
        return cause instanceof PeerException failure ? failure : new PeerException(cause.toString(), cause);
    }

    /// Returns the error that the member responded with, or null if there was no such response.
    public @Nullable Refusal refusal() {
        return refusal;
    }
}
