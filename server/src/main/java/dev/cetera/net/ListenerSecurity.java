package dev.cetera.net;

import dev.cetera.tls.ServerTls;
import org.jspecify.annotations.Nullable;

/// The transport security that an address accepts: cleartext, TLS, or either as detected from the first byte.
/// Immutable.
///
/// @param tls the TLS configuration, or null for cleartext only
public record ListenerSecurity(@Nullable ServerTls tls, Clear clear) {
    /// How cleartext connections are handled.
    public enum Clear {
        SERVED,
        REFUSED
    }

    /// Cleartext only.
    public static final ListenerSecurity NONE = new ListenerSecurity(null, Clear.SERVED);

    /// Combines two settings: serves TLS if either has it, and plaintext if either allows it.
    public ListenerSecurity and(ListenerSecurity other) {
        return new ListenerSecurity(
                tls != null ? tls : other.tls,
                clear == Clear.SERVED || other.clear == Clear.SERVED ? Clear.SERVED : Clear.REFUSED);
    }
}
