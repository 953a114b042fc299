package dev.cetera.net;

import java.io.IOException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Signals that an address could not be bound, with Go's message:
/// `listen tcp 127.0.0.1:2379: bind: address already in use`.
public final class BindFailure extends IOException {
    private static final long serialVersionUID = 1;
    /// Matches the native transport's message, such as `bind(..) failed with error(-98): Address already in use`.
    private static final Pattern NATIVE_MESSAGE = Pattern.compile(".*error\\(-?\\d+\\): (.*)");

    /// Creates the exception for an address.
    ///
    /// @param network `tcp` or `unix`
    public BindFailure(String network, String address, Throwable cause) {
        super("listen " + network + " " + address + ": bind: " + reason(cause), cause);
    }

    private static String reason(Throwable error) {
        var text = "failed";
        for (@Nullable Throwable cause = error; cause != null; cause = cause.getCause()) {
            if (cause.getMessage() != null) {
                text = cause.getMessage();
            }
        }
        var matcher = NATIVE_MESSAGE.matcher(text);
        return (matcher.matches() ? matcher.group(1) : text).toLowerCase(Locale.ROOT);
    }
}
