package dev.cetera.disk;

/// How a file is opened.
public enum OpenMode {
    /// Opens an existing file read-only.
    READ,
    /// Opens an existing file for reading and writing.
    WRITE,
    /// Opens a file for reading and writing, creating it if it does not exist.
    CREATE,
    /// Creates a file for reading and writing, and fails if it exists.
    CREATE_NEW
}
