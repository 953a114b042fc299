package dev.cetera.client;

/// Whether a response or event includes the key-value pair from before the change (etcd's `prev_kv`).
public enum Previous {
    LEFT_OUT,
    RETURNED
}
