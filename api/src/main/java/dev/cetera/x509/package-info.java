/// Certificate verification by the rules of Go's `crypto/x509`, shared by the member, the proxies, the client and
/// `ceteractl`. Start at [dev.cetera.x509.CertificateVerifier]. [dev.cetera.x509.Pem] parses their files. Not part of
/// the public API.
@NullMarked
package dev.cetera.x509;

import org.jspecify.annotations.NullMarked;
