/// TLS for a member's connections. Start at [ServerTls] for accepted connections and [ClientTls] for outgoing ones.
/// Both load the operator's files ([PemFiles], [CertifiedKey], [CrlFile]) and reload them when they change
/// ([PemFiles#reloading]). With `--cluster-ca`, [MemberCertificates] supplies their certificates instead.
/// [Crls] decides whether a chain is revoked, [ServerSessions] when clients can no longer resume their sessions, and
/// [RevocationMonitor] when an open connection must end.
///
/// [PeerAddressVerifier] checks a certificate against the remote address, [SelfSigned] generates a certificate when
/// none is configured, and [GoCiphers] and [HandshakeErrors] supply Go's cipher suite names and error texts.
///
/// TLS itself is the JDK's. Bouncy Castle only builds certificates and reads CRLs. It is never registered as a
/// provider, and a member that does neither does not load it.
@NullMarked
package dev.cetera.tls;

import org.jspecify.annotations.NullMarked;
