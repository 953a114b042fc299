package dev.cetera.lab.differential;

/// One of the two clusters of a replay.
enum Side {
    /// Runs the programs that the script names.
    MIXED,
    /// Runs Go etcd in place of Cetera.
    REFERENCE
}
