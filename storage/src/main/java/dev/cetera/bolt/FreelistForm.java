package dev.cetera.bolt;

/// Whether commits persist the freelist. Files of either form can be read.
public enum FreelistForm {
    /// The freelist is written with every commit, as in etcd 3.2.
    STORED,
    /// The freelist is not written, and bbolt rebuilds it at open by scanning the trees, as in etcd 3.3 and later.
    NOT_STORED
}
