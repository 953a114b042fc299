package dev.cetera.rpc.call;

import dev.cetera.api.etcdserverpb.ResponseHeader;
import dev.cetera.node.Node;

/// Builds response headers, which identify the responding member and the revision. Thread-safe.
public record ResponseHeaders(Node node) {
    /// Creates a header.
    ///
    /// @param revision the revision of the operation, or 0 for the store's current revision
    public ResponseHeader atRevision(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(node.clusterId())
                .setMemberId(node.memberId())
                .setRaftTerm(node.term())
                .setRevision(revision != 0 ? revision : node.revision())
                .build();
    }

    public ResponseHeader complete(ResponseHeader partial) {
        return atRevision(partial.getRevision());
    }

    /// Creates a header without a revision, for membership responses.
    public ResponseHeader withoutRevision() {
        return ResponseHeader.newBuilder()
                .setClusterId(node.clusterId())
                .setMemberId(node.memberId())
                .setRaftTerm(node.term())
                .build();
    }
}
