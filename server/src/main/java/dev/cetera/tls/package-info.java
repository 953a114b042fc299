/// TLS for a member's connections. Start at [ServerTls] for accepted connections and [ClientTls] for outgoing ones.
/// Both load the operator's files ([Pem], [CertifiedKey], [RevocationList]) and reload them when they change
/// ([ReloadingFiles]).
///
/// [PeerAddressVerifier] checks a certificate against the remote address, [SelfSigned] generates a certificate when
/// none is configured, and [GoCiphers] and [HandshakeErrors] supply Go's cipher suite names and error texts.
///
/// TLS itself is the JDK's. Bouncy Castle only parses PEM and keys and builds self-signed certificates. It is never
/// registered as a provider, and a member without TLS does not load it.
@NullMarked
package dev.cetera.tls;

import org.jspecify.annotations.NullMarked;
