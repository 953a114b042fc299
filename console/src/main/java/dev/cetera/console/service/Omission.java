package dev.cetera.console.service;

import java.util.Locale;

/// A kind of key that an export leaves out. A file lists it even if the prefix had no such key, so that a later import
/// prunes none, and so that the file does not change when one comes or goes.
public enum Omission {
    SECRETS,
    /// Keys with a lease, which belong to a running process. An import would make them permanent.
    LEASED,
    /// Ranges that the exporting user may not read.
    UNREADABLE;

    /// Returns the name in a file.
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
