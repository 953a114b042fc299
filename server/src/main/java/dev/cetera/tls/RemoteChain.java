package dev.cetera.tls;

import java.security.cert.X509Certificate;
import java.util.List;

/// The certificates of the other side of a connection, as they were verified at its handshake. An open connection
/// keeps them, so a later expiry or a replaced CA file changes no verdict. Immutable.
///
/// @param sent what the other side has sent, leaf first
/// @param paths each valid path from that leaf through the trusted CAs; empty if they were not searched
/// @param cas the trusted CAs
record RemoteChain(
        Role role, List<X509Certificate> sent, List<List<X509Certificate>> paths, List<X509Certificate> cas) {
    enum Role {
        /// It has connected to a listener.
        CALLER,
        /// This side has dialed it.
        SERVER
    }

    static RemoteChain withoutPaths(Role role, List<X509Certificate> sent) {
        return new RemoteChain(role, sent, List.of(), List.of());
    }
}
