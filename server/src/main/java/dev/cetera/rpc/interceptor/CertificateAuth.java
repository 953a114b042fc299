package dev.cetera.rpc.interceptor;

/// Whether a client certificate authenticates its holder as a user.
public enum CertificateAuth {
    /// The listener requires and verifies certificates: the common name is the user name.
    COMMON_NAME,

    /// Certificates do not identify users.
    IGNORE
}
