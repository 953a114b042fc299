package dev.cetera.client.transport;

import java.util.List;

/// Explains why no endpoint could take a call, with one `endpoint: reason` for each in the message. It is the cause in
/// the status of a call whose deadline expired while it waited for a connection.
public final class UnreachableException extends Exception {
    private static final long serialVersionUID = 1;

    /// Creates the exception.
    ///
    /// @param causes the exceptions of the failed connection attempts; the first becomes the cause, and the others
    ///     are added as suppressed
    UnreachableException(List<String> reasons, List<Throwable> causes) {
        super(String.join("; ", reasons), causes.isEmpty() ? null : causes.get(0), true, false);
        causes.stream().skip(1).forEach(this::addSuppressed);
    }
}
