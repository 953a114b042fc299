package dev.cetera.net;

import dev.cetera.tls.ServerTls;
import org.jspecify.annotations.Nullable;

/// The transport security that an address accepts: cleartext, TLS, or either as detected from the first byte.
/// Immutable.
///
/// @param tls the TLS configuration, or null for cleartext only
public record ListenerSecurity(@Nullable ServerTls tls, Cleartext cleartext) {
    /// How cleartext connections are handled.
    public enum Cleartext {
        SERVED,
        REFUSED
    }

    /// Cleartext only.
    public static final ListenerSecurity NONE = new ListenerSecurity(null, Cleartext.SERVED);

    /// Combines two settings: serves TLS if either has it, and plaintext if either allows it.
    public ListenerSecurity merge(ListenerSecurity other) {
        return new ListenerSecurity(
                tls != null ? tls : other.tls,
                cleartext == Cleartext.SERVED || other.cleartext == Cleartext.SERVED
                        ? Cleartext.SERVED
                        : Cleartext.REFUSED);
    }
}
