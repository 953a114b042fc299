package dev.cetera.disk;

/// The kind of a file lock. Locks of different kinds do not conflict.
public enum LockKind {
    /// A flock(2) lock, which bbolt takes on its database.
    FLOCK,
    /// An fcntl(2) write lock on the whole file. It conflicts with the open file description locks that etcd takes
    /// on its WAL segments.
    RECORD
}
