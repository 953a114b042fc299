package dev.cetera.discovery;

import java.io.IOException;

/// Reports that all initial members have registered with the discovery service, and this member is not among them.
public final class ClusterFullException extends IOException {
    private static final long serialVersionUID = 1;

    ClusterFullException() {
        super("failed to join discovery cluster (discovery: cluster is full)");
    }
}
