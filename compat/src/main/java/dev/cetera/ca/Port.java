package dev.cetera.ca;

import java.util.Locale;

/// The two kinds of ports of a member. Each has its own CA, so that a client cannot act as a peer.
public enum Port {
    PEER,
    CLIENT;

    /// Returns the name in the CA file and in the CA's subject.
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
