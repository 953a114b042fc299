package dev.cetera.cluster;

/// Thrown if the cluster configuration given by the operator is invalid. The message is etcd's.
public final class BadClusterException extends Exception {
    private static final long serialVersionUID = 1;

    public BadClusterException(String message) {
        super(message);
    }
}
